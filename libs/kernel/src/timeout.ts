import type { Clock } from './time.js';

/**
 * Settles like `work`, or after `ms` with what `onTimeout` returns or throws. A timeout does not stop the work, and its later result is
 * ignored. The timer is cancelled in both cases.
 */
export function withTimeout<T, Late = never>(
  clock: Pick<Clock, 'callAfter'>,
  ms: number,
  work: Promise<T>,
  onTimeout: () => Late | Promise<Late>,
): Promise<T | Late> {
  return new Promise<T | Late>((resolve, reject) => {
    const cancel = clock.callAfter(ms, () => resolve(new Promise<Late>((settle) => settle(onTimeout()))));
    work.then(cancel, cancel);
    work.then(resolve, reject);
  });
}
