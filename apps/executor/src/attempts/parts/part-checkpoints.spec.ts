import { setImmediate } from 'node:timers/promises';
import { noMask } from '@das/environments';
import { PartCheckpoints } from './part-checkpoints.js';

function watchPart(options: object = {}, hasEffects = true) {
  const replies: PromiseWithResolvers<void>[] = [];
  const stageCheckpoint = jest.fn(() => replies[replies.push(Promise.withResolvers()) - 1]!.promise);
  const sink = {
    next: 0,
    failures: [],
    isSettled: true,
    output: { stagedRows: 0, isReplaced: false, stageCheckpoint },
  };
  const run = { setup: { mask: noMask } };
  const context = { spec: { options }, assignment: {}, locks: {}, run, mayHaveEffects: () => hasEffects };
  const worker = { setLease: jest.fn(), haltPart: jest.fn(), readRecords: () => Buffer.alloc(0) };
  let check = (): void => undefined;
  const clock = { now: () => 0, monotonic: () => 0, callEvery: (_: number, call: () => void) => (check = call) };
  const recall = { current: { context, sink, beganMs: 0 }, isDividing: false };
  new PartCheckpoints(worker, recall as never, clock as never, { isLost: false }).watch();
  /** Lets items finish, and a quarter of a second pass. */
  const finish = (items: number): Promise<void> => {
    sink.next += items;
    check();
    return setImmediate();
  };
  const count = () => ({
    checkpoints: replies.length,
    leases: worker.setLease.mock.calls.length,
    halts: worker.haltPart.mock.calls.length,
  });
  return { count, sink, replies, finish };
}

describe('a running part', () => {
  it('keeps its lease only while the store confirms its checkpoints, and no other attempt has replaced it', async () => {
    const { count, sink, replies, finish } = watchPart();
    await finish(0);
    expect(count()).toMatchObject({ checkpoints: 0, leases: 2 });
    await finish(5);
    await finish(5);
    expect(count()).toMatchObject({ checkpoints: 1, leases: 2 });
    replies[0]!.resolve();
    await setImmediate();
    await finish(0);
    sink.output.isReplaced = true;
    replies[1]!.resolve();
    await finish(0);
    await finish(0);
    expect(count()).toMatchObject({ checkpoints: 2, leases: 3 });
  });

  it('ends instead if its items return files', async () => {
    const { count, finish } = watchPart({ outputFiles: true });
    await finish(0);
    expect(count().halts).toBe(0);
    await finish(1);
    expect(count()).toMatchObject({ checkpoints: 0, halts: 1 });
  });

  it('has neither checkpoints nor a lease without effects', async () => {
    const { count, finish } = watchPart({}, false);
    await finish(5);
    expect(count()).toMatchObject({ checkpoints: 0, leases: 0 });
  });
});
