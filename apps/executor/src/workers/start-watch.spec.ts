import { describeStartFailures, needsRestart } from './start-watch.js';

describe('a node whose workers do not start', () => {
  const failFor = (forMs: number, message = 'no user ID') => ({ forMs, error: new Error(message) });

  it('stays ready after a single failure', () => {
    expect([undefined, failFor(0), failFor(3_000)].map(describeStartFailures)).toEqual([
      undefined,
      undefined,
      'no user ID',
    ]);
  });

  it('restarts after a minute, unless items still run or the disk is full', () => {
    expect(needsRestart(failFor(60_000), false)).toBe(true);
    expect(needsRestart(failFor(59_000), false)).toBe(false);
    expect(needsRestart(failFor(60_000), true)).toBe(false);
    expect(needsRestart(failFor(60_000, 'ENOSPC: no space left on device'), false)).toBe(false);
  });
});
