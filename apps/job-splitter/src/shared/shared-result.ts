import type { Clock } from '@das/kernel';

/** Returns the time for which a result is cached (ms), from the duration of its load (ms). `result` is undefined if the load failed. */
export type ToAgeMax<T = unknown> = (loadMs: number, result: T | undefined) => number;

/**
 * Returns a function that gives the result or error of one `load` to all callers, until it is older than `toAgeMax` permits. So the number
 * of requests does not depend on the number of open pages. No second load starts while one is running.
 */
export function shareResult<T>(
  clock: Pick<Clock, 'monotonic'>,
  toAgeMax: ToAgeMax<T>,
  load: () => Promise<T>,
): () => Promise<T> {
  let shared: Promise<T> | undefined;
  let isOld = (): boolean => true;
  const start = async (): Promise<T> => {
    const from = clock.monotonic();
    let result: T | undefined;
    isOld = () => false;
    try {
      return (result = await load());
    } finally {
      const loadMs = clock.monotonic() - from;
      isOld = () => clock.monotonic() - from >= toAgeMax(loadMs, result);
    }
  };
  return () => {
    if (shared === undefined || isOld()) shared = start();
    return shared;
  };
}

/** Returns the value of a key, or creates it. */
export function getOrCreate<K, V>(
  values: { get(key: K): NoInfer<V> | undefined; set(key: K, value: NoInfer<V>): void },
  key: K,
  create: () => V,
): V {
  const value = values.get(key) ?? create();
  values.set(key, value);
  return value;
}

/**
 * Returns a function that calls `convert` only once for each object, and then returns the same result. All pages get the same objects, so
 * the cost does not depend on the number of open pages.
 */
export function convertOnce<T extends object, R>(convert: (value: T) => R): (value: T) => R {
  const results = new WeakMap<T, R>();
  return (value) => results.getOrInsertComputed(value, convert);
}
