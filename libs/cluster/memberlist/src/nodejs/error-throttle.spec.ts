import { ErrorThrottle } from './error-throttle.js';

describe('a burst of errors', () => {
  it('is reported at increasing intervals: 4 s of accept errors cause about ten messages', () => {
    let now = 0;
    const throttle = new ErrorThrottle(() => now);
    const reported: string[] = [];
    for (; now < 4_000; now++) {
      const message = throttle.admit('accept EMFILE');
      if (message !== undefined) reported.push(message);
    }
    expect(reported.length).toBeGreaterThan(8);
    expect(reported.length).toBeLessThan(14);
    expect(reported.slice(0, 3)).toEqual([
      'accept EMFILE',
      'accept EMFILE (and 4 times since the last report)',
      'accept EMFILE (and 9 times since the last report)',
    ]);
  });

  it('is reported at once if it starts again later', () => {
    const throttle = new ErrorThrottle(() => 0);
    expect(throttle.admit('a')).toBe('a');
    expect(throttle.admit('b')).toBeUndefined();
    throttle.reset();
    expect(throttle.admit('c')).toBe('c (and 1 times since the last report)');
  });
});
