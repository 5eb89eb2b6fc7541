import { getBackoffMs, withTimeout } from './time.js';

describe('withTimeout', () => {
  const timers = new Set<() => void>();
  const clock = { callAfter: (_: number, fire: () => void) => (timers.add(fire), () => void timers.delete(fire)) };
  const never = new Promise<never>(() => undefined);
  const fail = () => Promise.reject(new Error('failed'));

  it('settles like the work, and cancels its timer', async () => {
    await expect(withTimeout(clock, 5, Promise.resolve(1), () => 2)).resolves.toBe(1);
    await expect(withTimeout(clock, 5, fail(), () => 2)).rejects.toThrow('failed');
    expect(timers.size).toBe(0);
  });

  it('settles like `onTimeout` if the work is late', async () => {
    const value = withTimeout(clock, 5, never, () => 2);
    const error = withTimeout(clock, 5, never, fail);
    for (const fire of timers) fire();
    timers.clear();
    await Promise.all([expect(value).resolves.toBe(2), expect(error).rejects.toThrow('failed')]);
  });
});

it('doubles a pause, up to a limit', () => {
  expect([0, 1, 2, 5, 1_000].map((round) => getBackoffMs(1_000, round, 30_000))).toEqual([
    1_000, 2_000, 4_000, 30_000, 30_000,
  ]);
  expect(getBackoffMs(0, 2_000, 30_000)).toBe(0);
});
