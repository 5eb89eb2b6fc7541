/** Values that a job gets if its submission omits them. A job without `reduce` has one bucket. */
export const jobDefaults = { retries: 2, tolerate: 0, priority: 100, buckets: 1 } as const;

/** Returns how many of a job's items may fail. `tolerate` is that number, or a share such as `1%`. */
export const countTolerated = (tolerate: number | string, items: number): number =>
  typeof tolerate === 'number' ? tolerate : Math.floor((Number.parseFloat(tolerate) * items) / 100);
