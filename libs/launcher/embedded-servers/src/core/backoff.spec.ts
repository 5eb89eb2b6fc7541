import * as fc from 'fast-check';
import { planRestart, healthyAfterMs, restartPauseMaxMs } from './backoff.js';

const pauses = (runTimes: readonly number[]): number[] => {
  let failures = 0;
  return runTimes.map((runTime) => {
    const next = planRestart(failures, runTime);
    failures = next.failures;
    return next.pauseMs;
  });
};

describe('the pause before a restart', () => {
  it('doubles with each early exit', () => expect(pauses([0, 0, 0, 0])).toEqual([250, 500, 1_000, 2_000]));
  it('does not exceed its limit, even after 2,000 exits', () => {
    expect(pauses(Array.from({ length: 2_000 }, () => 0)).at(-1)).toBe(restartPauseMaxMs);
  });
  it('is short again after a healthy run', () => {
    expect(pauses([0, 0, 0, healthyAfterMs, 0])).toEqual([250, 500, 1_000, 250, 500]);
  });
  it('is always positive and at most the limit', () =>
    fc.assert(
      fc.property(fc.array(fc.nat(120_000)), (runTimes) =>
        pauses(runTimes).every((pause) => pause > 0 && pause <= restartPauseMaxMs),
      ),
    ));
});
