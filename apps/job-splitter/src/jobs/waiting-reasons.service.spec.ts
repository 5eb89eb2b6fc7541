import { type Waiting, jobsWaiting } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { FakeClock } from '@das/testing';
import { WaitingReasonsService } from './waiting-reasons.service.js';

const job = parseJobId('j-1');

describe('the reason why a job waits', () => {
  let clock: FakeClock;
  let reasons: WaitingReasonsService;
  let publish: (waiting: Waiting) => void;
  beforeEach(async () => {
    clock = new FakeClock();
    const subscribe = async (announced: unknown, handler: (body: object) => void) => {
      expect(announced).toBe(jobsWaiting);
      publish = (waiting) => handler({ jobs: [{ job, waiting }] });
      return () => undefined;
    };
    reasons = new WaitingReasonsService(clock, { subscribe } as unknown as ServiceBus);
    await reasons.onApplicationBootstrap();
  });

  it('is the one that the leader published, until the job has ended', () => {
    const waiting = { code: 'slots' as const, text: 'All 2 slots are busy.' };
    publish(waiting);
    expect(reasons.find(job, 'running')).toEqual({ waiting });
    expect(reasons.find(job, 'succeeded')).toEqual({});
  });

  it('is the missing leader if none has published reasons for 12 s', () => {
    clock.advance(12_000);
    expect(reasons.find(job, 'running')).toEqual({});
    clock.advance(1);
    expect(reasons.find(job, 'running')).toEqual({ waiting: { code: 'leader', text: 'The cluster elects a leader.' } });
  });

  it('is the upload of the input, even without a leader', () => {
    clock.advance(20_000);
    const waiting = { code: 'input', text: 'Its input is being uploaded.' };
    expect(reasons.find(job, 'submitted')).toEqual({ waiting });
  });

  it('applies to pending parts, and does not give them the item number of another part', () => {
    publish({ code: 'retry', text: 'Item 7 is tried again in 3 s (try 2 of 3).', until: 1 });
    expect(reasons.findForPart(job, 'assigned')).toEqual({});
    const waiting = { code: 'retry', text: 'It is tried again after a pause.' };
    expect(reasons.findForPart(job, 'pending')).toEqual({ waiting });
  });
});
