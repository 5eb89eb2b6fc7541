import { FakeClock } from '@das/testing';
import { RequestWindow } from './request-window.js';

/** Starts 64 requests at once. Returns the largest number of them that awaited a reply together. */
async function findPeak(window: RequestWindow, clock: FakeClock, replyMs: number): Promise<number> {
  let [running, peak] = [0, 0];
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
    expect(await findPeak(window, clock, 600)).toBe(2);
  });

  it('frees the place of a request that fails', async () => {
    const window = new RequestWindow(new FakeClock());
    const failures = [1, 2, 3].map(() => window.run(() => Promise.reject(new Error('away'))));
    expect((await Promise.allSettled(failures)).map(({ status }) => status)).toEqual(Array(3).fill('rejected'));
  });
});
