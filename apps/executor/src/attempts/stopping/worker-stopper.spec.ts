import { FakeClock } from '@das/testing';
import { toDurationMs } from '@das/kernel';
import { watchItemTime, watchProgress } from './worker-stopper.js';

/** The clock of a node that can be suspended. While the node is suspended, time passes, but no timer fires. */
class FreezingClock extends FakeClock {
  #frozenMs = 0;
  freeze(ms: number): void {
    this.#frozenMs += ms;
  }
  override monotonic(): ReturnType<FakeClock['monotonic']> {
    return toDurationMs(super.monotonic() + this.#frozenMs);
  }
}

describe('the watch over progress', () => {
  const clock = new FreezingClock();
  const worker = { waitsForUs: false, item: 0, readPosition: () => ({ item: worker.item, counter: 0 }) };
  let stuck: number;
  let cancel: () => void;
  beforeEach(() => {
    stuck = 0;
    worker.waitsForUs = false;
    cancel = watchProgress(worker, clock, 10_000, () => (stuck += 1));
  });
  afterEach(() => {
    cancel();
    expect(clock.pending).toBe(0);
  });

  it('reports a worker without progress, once', () => {
    clock.advance(9_999);
    expect(stuck).toBe(0);
    clock.advance(60_000);
    expect(stuck).toBe(1);
  });

  it('accepts progress, and a worker that waits for the node', () => {
    clock.advance(9_000);
    worker.item += 1;
    clock.advance(10_000);
    worker.waitsForUs = true;
    clock.advance(20_000);
    expect(stuck).toBe(0);
  });

  it('does not count the time for which the node was suspended', () => {
    clock.advance(4_000);
    clock.freeze(3_600_000);
    clock.advance(5_000);
    expect(stuck).toBe(0);
    clock.advance(2_000);
    expect(stuck).toBe(1);
  });

  it('counts checks that are slightly late', () => {
    for (let second = 0; second < 10; second += 1) {
      clock.freeze(900);
      clock.advance(1_000);
    }
    expect(stuck).toBe(1);
  });
});

it('gives an item its whole time if it runs again alone after its command has failed', () => {
  const clock = new FakeClock();
  const stopped: unknown[] = [];
  let startedUpTo = 10;
  const worker = { waitsForUs: false, readPosition: () => ({ item: 0, counter: 0, startedUpTo }) };
  const onExceeded = (item: unknown): number => stopped.push(item);
  watchItemTime(worker, clock, 1_000, onExceeded, () => false);
  clock.advance(5_000);
  startedUpTo = 1;
  clock.advance(1_000);
  expect(stopped).toEqual([]);
  clock.advance(100);
  expect(stopped).toEqual([0]);
});
