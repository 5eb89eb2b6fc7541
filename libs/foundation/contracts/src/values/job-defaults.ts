/** Values that a job gets if its submission omits them. A job without `reduce` has one bucket. */
export const jobDefaults = { retries: 2, tolerate: 0, priority: 100, buckets: 1 } as const;
