import { type StoreClient, StoppedError } from '@das/store-client';
import { type AttemptRef, limits, stageOutput } from '@das/contracts';
import type { RunResult } from '@das/workers';
import { type PartId, toDurationMs, parseJobId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { runWithLease } from './lease.js';
import { RefusedError } from '../output/output.js';

const attempt: AttemptRef = { job: parseJobId('j'), generation: 1, part: 'hook:0-1' as PartId, attempt: 1 };

const finished: RunResult = { kind: 'ended', items: 0 };
const gone: RunResult = { kind: 'gone', exit: { code: null, signal: 'SIGKILL' } };

/**
 * Creates a lease with a store whose replies the test controls. The work under the lease continues until the worker is killed, or until the
 * test calls `finish` or `endItself`.
 */
function holder() {
  const clock = new FakeClock();
  const stop = new AbortController();
  const requests: unknown[] = [];
  const confirmedMs: number[] = [];
  let answers: 'staged' | 'staleAttempt' | 'none' = 'staged';
  let answerMs = 0;
  let end: (how: RunResult) => void = () => undefined;
  let startedMs: number | undefined;
  let killedMs: number | undefined;
  const ask = (operation: { name: string }, body: unknown, signal: AbortSignal) => {
    expect(operation.name).toBe(stageOutput.name);
    if (signal.aborted) return Promise.reject(new StoppedError());
    requests.push(body);
    const answer = { body: { outcome: answers }, raw: new Uint8Array() };
    if (answers !== 'none' && answerMs === 0) return Promise.resolve(answer);
    if (answers !== 'none') return new Promise((resolve) => clock.callAfter(answerMs, () => resolve(answer)));
    return new Promise((_, reject) => signal.addEventListener('abort', () => reject(new StoppedError())));
  };
  const kill = (): void => {
    killedMs ??= clock.monotonic();
    end(gone);
  };
  const confirm = (): void => void confirmedMs.push(clock.monotonic());
  const worker = { kill, runtime: { confirm } };
  const context = {
    store: { askUntilReply: ask } as unknown as StoreClient,
    clock,
    attempt,
    signal: stop.signal,
    worker,
  };
  const run = (): Promise<RunResult> => {
    startedMs = clock.monotonic();
    return new Promise((resolve) => (end = resolve));
  };
  const over = (): Promise<unknown> => runWithLease(context, run).catch((error: unknown) => error);
  return {
    clock,
    asked: requests,
    confirmedMs,
    over,
    stop,
    finish: () => end(finished),
    endItself: () => end(gone),
    answerAfter: (ms: number) => void (answerMs = ms),
    let: (how: typeof answers) => void (answers = how),
    times: () => ({ startedMs, killedMs }),
  };
}

let h: ReturnType<typeof holder>;
beforeEach(() => void (h = holder()));

describe('a lease', () => {
  it('is acquired before the work starts, confirmed every second, and leaves no timers', async () => {
    const over = h.over();
    await flushPromises();
    expect(h.asked).toEqual([{ attempt, rows: [] }]);
    await h.clock.advanceAsync(10 * limits.hookConfirmMs);
    expect(h.asked).toHaveLength(11);
    expect(h.confirmedMs).toHaveLength(11);
    h.finish();
    expect(await over).toEqual(finished);
    expect([h.times().killedMs, h.clock.pending]).toEqual([undefined, 0]);
  });

  it('expires without confirmations: the worker is stopped, and its outcome is ignored', async () => {
    const over = h.over();
    await flushPromises();
    await h.clock.advanceAsync(5 * limits.hookConfirmMs);
    const confirmedMs = h.clock.monotonic();
    h.let('none');
    await h.clock.advanceAsync(20_000);
    expect(await over).toMatchObject({ message: expect.stringContaining('did not confirm') });
    const heldMs = h.times().killedMs! - confirmedMs;
    expect(heldMs).toBeGreaterThan(limits.hookLeaseMs);
    // Another attempt of the hook can start when the cooldown ends. The worker must be killed at least 500 ms earlier, so that it has time
    // to exit.
    expect(heldMs).toBeLessThanOrEqual(limits.hookCooldownMs - 500);
    expect(h.clock.pending).toBe(0);
  });

  it('is lost immediately if the store has ended the attempt', async () => {
    const over = h.over();
    await flushPromises();
    h.let('staleAttempt');
    await h.clock.advanceAsync(limits.hookConfirmMs);
    const error = await over;
    expect(error).toBeInstanceOf(RefusedError);
    expect(error).toMatchObject({ outcome: 'staleAttempt' });
    expect(h.times().killedMs).toBeDefined();
  });

  it('is not granted to an ended attempt, and nothing runs', async () => {
    h.let('staleAttempt');
    expect(await h.over()).toBeInstanceOf(RefusedError);
    expect(h.times().startedMs).toBeUndefined();
  });

  it('ends with its attempt', async () => {
    h.let('none');
    const over = h.over();
    h.stop.abort();
    expect(await over).toBeInstanceOf(StoppedError);
    expect([h.times().startedMs, h.clock.pending]).toEqual([undefined, 0]);
  });

  it.each([
    ['replies slowly', 600, 'staged'],
    ['does not reply', 0, 'none'],
  ] as const)(
    'is not granted by a store that %s, and the attempt returns before it starts',
    async (_, answerMs, answers) => {
      h.answerAfter(answerMs);
      h.let(answers);
      const over = h.over();
      await h.clock.advanceAsync(limits.hookLeaseMs - 1);
      // With the slow store, each request takes 600 ms. The next request follows after a pause of 200 ms.
      expect(h.asked).toHaveLength(answerMs === 0 ? 1 : 4);
      await h.clock.advanceAsync(1);
      expect(await Promise.race([over, flushPromises()])).toMatchObject({
        message: expect.stringContaining('fast enough'),
      });
      await h.clock.advanceAsync(answerMs);
      expect([h.times().startedMs, h.confirmedMs, h.clock.pending]).toEqual([undefined, [], 0]);
    },
  );

  it('does not report a crash if a worker without confirmations stopped itself', async () => {
    const over = h.over();
    await flushPromises();
    h.answerAfter(600);
    await h.clock.advanceAsync(limits.hookLeaseMs);
    // The store still confirms the lease, but the replies arrive too late for the worker.
    expect([h.confirmedMs, h.times().killedMs]).toEqual([[0], undefined]);
    h.endItself();
    expect(await over).toMatchObject({ message: expect.stringContaining('received no confirmation') });
  });

  it('does not report a crash if the worker stopped itself while this process was suspended, before any timer fires', async () => {
    const over = h.over();
    await flushPromises();
    const now = jest.spyOn(h.clock, 'monotonic').mockReturnValue(toDurationMs(900 + 2_500));
    h.endItself();
    expect(await over).toMatchObject({ message: expect.stringContaining('received no confirmation') });
    now.mockRestore();
  });

  it('returns a crash and a late outcome unchanged', async () => {
    const crashed = holder();
    const crash = crashed.over();
    await crashed.clock.advanceAsync(limits.hookLeaseMs + limits.hookConfirmMs / 2);
    crashed.endItself();
    expect(await crash).toEqual(gone);
    const slow = holder();
    const outcome = slow.over();
    await flushPromises();
    slow.answerAfter(600);
    await slow.clock.advanceAsync(limits.hookLeaseMs);
    slow.finish();
    expect(await outcome).toEqual(finished);
  });
});
