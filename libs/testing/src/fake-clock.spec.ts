import { FakeClock } from './fake-clock.js';

describe('FakeClock', () => {
  it('does not advance by itself', () => {
    const clock = new FakeClock(1_000);
    expect(clock.now()).toBe(1_000);
    expect(clock.monotonic()).toBe(0);
    clock.advance(5);
    expect(clock.now()).toBe(1_005);
    expect(clock.monotonic()).toBe(5);
  });

  it('fires timers at their due time, and timers with the same due time in the order in which they were set', () => {
    const clock = new FakeClock();
    const fired: string[] = [];
    const timer = (after: number, name: string) =>
      clock.callAfter(after, () => fired.push(`${name}@${clock.monotonic()}`));
    timer(20, 'c');
    timer(10, 'a');
    timer(10, 'b');
    timer(31, 'late');
    clock.advance(9);
    expect(fired).toEqual([]);
    clock.advance(21);
    expect(fired).toEqual(['a@10', 'b@10', 'c@20']);
    expect(clock.pending).toBe(1);
  });

  it('fires timers that other timers have set', () => {
    const clock = new FakeClock();
    const fired: number[] = [];
    clock.callAfter(10, () => clock.callAfter(10, () => fired.push(clock.monotonic())));
    clock.advance(20);
    expect(fired).toEqual([20]);
  });

  it('does not fire a cancelled timer, and ignores a late cancellation', () => {
    const clock = new FakeClock();
    let fired = 0;
    const cancel = clock.callAfter(1, () => (fired += 1));
    cancel();
    clock.advance(2);
    cancel();
    expect(fired).toBe(0);
  });

  it('repeats a periodic timer until it is cancelled', () => {
    const clock = new FakeClock();
    const fired: number[] = [];
    const cancel = clock.callEvery(10, () => {
      fired.push(clock.monotonic());
      if (fired.length === 3) cancel();
    });
    clock.advance(100);
    expect(fired).toEqual([10, 20, 30]);
    expect(clock.pending).toBe(0);
  });

  it('settles promises between timers, so that the timers they set fire in order', async () => {
    const clock = new FakeClock();
    const seen: string[] = [];
    const pause = (ms: number) => new Promise<void>((resolve) => clock.callAfter(ms, resolve));
    const chain = async (): Promise<void> => {
      await pause(10);
      seen.push(`a@${clock.monotonic()}`);
      await pause(10);
      seen.push(`b@${clock.monotonic()}`);
    };
    void chain();
    clock.callAfter(15, () => seen.push('between'));
    await clock.advanceAsync(20);
    expect(seen).toEqual(['a@10', 'between', 'b@20']);
  });
});
