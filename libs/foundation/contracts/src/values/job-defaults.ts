/** Values that a job gets if its submission omits them. A job without `reduce` has one bucket. */
export const jobDefaults = { retries: 2, tolerate: 0, priority: 100, buckets: 1 } as const;

/** Returns how many of a job's items may fail. `tolerate` is that number, or a share such as `1%`. */
export const countTolerated = (tolerate: number | string, items: number): number =>
  typeof tolerate === 'number' ? tolerate : Math.floor((Number.parseFloat(tolerate) * items) / 100);

/** Returns the retries of a sandbox job that sets none. An item that has failed may already have sent its mail, or a part of its batch. */
export function getDefaultRetries(options: {
  readonly network?: boolean | undefined;
  readonly write?: readonly string[] | undefined;
  readonly batchSize?: number | undefined;
}): number {
  const { network = false, write = [], batchSize } = options;
  return network || write.length > 0 || batchSize !== undefined ? 0 : jobDefaults.retries;
}
