import type { JobEvent } from '@das/contracts';
import { type PartId, parseJobId, parseNodeId } from '@das/kernel';
import { type EventLog } from '@das/messaging';
import { MemoryEventLog } from '@das/messaging/testing';
import { FakeClock, flushPromises } from '@das/testing';
import { quiet, quietLog } from '../testing/fixtures.js';
import { JobLogsService, endMs } from './job-logs.service.js';

const key = (part: string) => ({
  job: parseJobId('j'),
  part: part as PartId,
  attempt: 1,
  node: parseNodeId('n'),
  stream: 'stdout' as const,
});

describe('the log lines of an ended attempt', () => {
  const clock = new FakeClock();
  const stored: string[] = [];
  let append: (event: JobEvent) => Promise<void>;
  let logs: JobLogsService;
  beforeEach(() => {
    stored.length = 0;
    append = async (event) => void (event.event === 'log' && stored.push(...event.lines));
    const events: EventLog = Object.assign(new MemoryEventLog(), { append: (event: JobEvent) => append(event) });
    logs = new JobLogsService(events, clock, quietLog);
  });

  it('are stored immediately, while the lines of other attempts wait for the next batch', async () => {
    logs.add(key('map:0-1'), ['mine']);
    logs.add(key('map:1-2'), ['of another']);
    await logs.end(key('map:0-1'));
    expect(stored).toEqual(['mine']);
    clock.advance(200);
    await flushPromises();
    expect(stored).toEqual(['mine', 'of another']);
    expect(clock.pending).toBe(0);
  });

  it('are stored without waiting for later lines of other attempts', async () => {
    const stores: Array<() => void> = [];
    append = () => new Promise((resolve) => stores.push(resolve));
    logs.add(key('map:0-1'), ['mine']);
    let over = false;
    const ending = logs.end(key('map:0-1')).then(() => (over = true));
    logs.add(
      key('map:1-2'),
      Array.from({ length: 100 }, () => 'of another'),
    );
    await flushPromises();
    expect({ over, stores: stores.length }).toEqual({ over: false, stores: 2 });
    stores[0]?.();
    await flushPromises();
    expect({ over, stores: stores.length }).toEqual({ over: true, stores: 2 });
    stores[1]?.();
    await ending;
    await logs.flush();
    expect(clock.pending).toBe(0);
  });

  it('delay a commit only for a short time if the event log is unavailable', async () => {
    let back: () => void = quiet;
    append = () => new Promise((resolve) => (back = resolve));
    logs.add(key('map:0-1'), ['mine']);
    let over = false;
    const ending = logs.end(key('map:0-1')).then(() => (over = true));
    await clock.advanceAsync(endMs - 1);
    expect(over).toBe(false);
    await clock.advanceAsync(1);
    await ending;
    back();
    await logs.flush();
  });
});
