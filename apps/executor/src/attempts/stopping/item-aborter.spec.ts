import { FakeClock } from '@das/testing';
import { ItemAborter } from './item-aborter.js';
import type { WorkingAttempt } from '../running-items.js';

/** A worker with the items 10 to 19, which runs item 12. */
function setUp(itemsPerSlot: number) {
  const clock = new FakeClock();
  const position = { item: 12, counter: 0 };
  const running = new Set([12, 13]);
  const stages: string[] = [];
  const runtime = { readPosition: () => position, requestStop: (stage: string) => stages.push(stage) };
  const worker = { loaded: true, runtime, questions: { askItems: async () => [...running].map((item) => [item, 0]) } };
  const working = {
    spec: { options: { itemsPerSlot } },
    assignment: { kind: 'map', from: 10, to: 20 },
    worker,
    itemMs: 0,
  };
  const stopper = { stop: jest.fn(), abortedItems: new Set<number>() };
  const aborter = new ItemAborter(clock, stopper, () => working as unknown as WorkingAttempt);
  const abort = (...items: number[]) => aborter.abort(new Set(items));
  return { clock, position, running, stages, working, stop: stopper.stop, abort };
}

describe('an abort', () => {
  it('stops a worker only while it runs one of the items', async () => {
    const { stop, abort } = setUp(1);
    await abort(11, 13);
    expect(stop).not.toHaveBeenCalled();
    await abort(12);
    expect(stop).toHaveBeenCalledWith('aborted', 12);
  });

  it('stops an import only after a minute', async () => {
    const { working, stop, abort } = setUp(1);
    working.worker.loaded = false;
    await abort(10);
    expect(stop).not.toHaveBeenCalled();
    working.itemMs = 60_000;
    await abort(10);
    expect(stop).toHaveBeenCalledWith('aborted', 10);
  });

  it('lets the other items of a worker finish first', async () => {
    const { clock, position, running, stages, stop, abort } = setUp(2);
    await abort(13);
    clock.advance(60_000);
    position.counter += 1;
    await abort(13);
    running.delete(12);
    await abort(13);
    expect(stages).toEqual(['finish', 'finish', 'report']);
    expect(stop).not.toHaveBeenCalled();
  });

  it('stops a worker with several items if its event loop is blocked', async () => {
    const { clock, stop, abort } = setUp(2);
    await abort(13);
    clock.advance(5_000);
    await abort(13);
    expect(stop).toHaveBeenCalledWith('aborted', 13);
  });
});
