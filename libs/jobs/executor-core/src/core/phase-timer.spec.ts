import { PhaseTimer } from './phase-timer.js';

describe('the timer of an attempt', () => {
  it('assigns each moment to one phase', () => {
    const timer = new PhaseTimer(1_000);
    timer.enter('fetch', 1_010);
    timer.enter('start', 1_015);
    timer.enter('run', 1_100);
    timer.enter('fetch', 1_200);
    timer.enter('run', 1_230);
    timer.enter(undefined, 2_000);
    timer.enter('run', 8_000);
    timer.enter(undefined, 9_000);
    const queued = 10;
    const start = 85;
    const fetch = 5 + 30;
    const run = 100 + 770;
    expect(timer.read()).toEqual([queued, start, fetch, run]);
  });

  it('can begin in any phase, and counts no negative time', () => {
    const timer = new PhaseTimer(1_000, 'run');
    timer.enter('fetch', 1_010);
    expect(timer.hasEnded).toBe(false);
    timer.enter(undefined, 1_005);
    expect(timer.hasEnded).toBe(true);
    expect(timer.read()).toEqual([0, 0, 0, 10]);
  });
});
