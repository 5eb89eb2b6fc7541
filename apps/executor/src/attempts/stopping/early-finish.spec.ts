import { FakeClock } from '@das/testing';
import { EarlyFinish } from './early-finish.js';

/** Returns the calls that a blocked worker gets after these requests, each with its time (ms). */
function listCalls(overlaps: boolean, ...graces: (number | undefined)[]): string[] {
  const clock = new FakeClock();
  const calls: string[] = [];
  const early = new EarlyFinish(clock);
  const record = (call: string): void => void calls.push(`${call} ${clock.monotonic()}`);
  early.open({ requestStop: record, cutRun: () => (record('cut'), early.close()) }, overlaps);
  for (const graceMs of graces) early.request(graceMs);
  clock.advance(60_000);
  return calls;
}

describe('a run that is stopped', () => {
  it('is cut at the end of the grace', () =>
    expect(listCalls(false, 2_000)).toEqual(['finish 0', 'report 1600', 'cut 2000']));

  it('gives up overlapping items at the same time, but waits longer for the results behind them', () =>
    expect(listCalls(true, 2_000)).toEqual(['finish 0', 'report 1600', 'cut 3600']));

  it.each([false, true])('is cut at once without a grace (overlap: %s)', (overlaps) =>
    expect(listCalls(overlaps, 0, undefined).at(-1)).toBe('cut 0'),
  );

  it('gets less time from a second Ctrl-C', () => expect(listCalls(false, 2_000, 0).at(-1)).toBe('cut 400'));

  it('gets no more time from a later request', () =>
    expect(listCalls(false, 0, 2_000)).toEqual(['finish 0', 'report 0', 'cut 400']));
});
