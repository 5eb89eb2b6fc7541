import { Fault } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { RequestWindow } from './request-window.js';

/** Starts 64 requests at once. Returns the largest number of them that awaited a reply together. */
async function findPeak(window: RequestWindow, clock: FakeClock, replyMs: number): Promise<number> {
  let running = 0;
  let peak = 0;
  const request = async (): Promise<void> => {
    peak = Math.max(peak, (running += 1));
    await new Promise<void>((resolve) => clock.callAfter(replyMs, resolve));
    running -= 1;
  };
  const all = Promise.all(Array.from({ length: 64 }, () => window.run(request)));
  await clock.advanceAsync(64 * replyMs);
  await all;
  return peak;
}

describe('RequestWindow', () => {
  it('grows while replies are fast, and is small again after a pause and while replies are slow', async () => {
    const clock = new FakeClock();
    const window = new RequestWindow(clock);
    expect(await findPeak(window, clock, 5)).toBeGreaterThan(30);
    expect(await findPeak(window, clock, 1_200)).toBe(2);
  });

  it('repeats a message later while all replies are slow, but not after one slow reply', async () => {
    const clock = new FakeClock();
    const window = new RequestWindow(clock);
    const tries: number[] = [];
    for (const replyMs of [3_000, 5, 3_000, 3_000, 3_000, 5, 5]) {
      const reply = window.run(
        (tryMs) => (tries.push(tryMs), new Promise<void>((end) => clock.callAfter(replyMs, end))),
      );
      await clock.advanceAsync(replyMs);
      await reply;
    }
    expect(tries).toEqual([2_000, 2_000, 2_000, 2_000, 2_000, 9_000, 2_000]);
  });

  it('reports an outage to the waiting callers, and sends only the first of their requests', async () => {
    const window = new RequestWindow(new FakeClock());
    const fault = new Fault('STORE_UNAVAILABLE', 'away');
    let sent = 0;
    const all = [1, 2, 3, 4].map(() => window.run(() => ((sent += 1), Promise.reject(fault))));
    expect(await Promise.allSettled(all)).toEqual(Array(4).fill({ status: 'rejected', reason: fault }));
    expect(sent).toBe(3);
  });

  it('does not grow because of requests that were never sent', async () => {
    const clock = new FakeClock();
    const window = new RequestWindow(clock);
    void Promise.allSettled(Array.from({ length: 30 }, () => window.run(() => Promise.reject(new Error('stopped')))));
    expect(await findPeak(window, clock, 1_200)).toBe(2);
  });

  it('frees the place of a request that fails', async () => {
    const window = new RequestWindow(new FakeClock());
    const failures = [1, 2, 3].map(() => window.run(() => Promise.reject(new Error('away'))));
    expect((await Promise.allSettled(failures)).map(({ status }) => status)).toEqual(Array(3).fill('rejected'));
  });
});
