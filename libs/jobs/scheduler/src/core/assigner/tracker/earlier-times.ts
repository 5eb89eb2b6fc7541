import type { JobSpec } from '@das/contracts';

/** The kind of work that has not run for the longest time is forgotten first. */
export const workKindsMax = 1_000;

/** Jobs with the same worker key and the same context run the same function. */
const describeWork = ({ workerKey, options }: JobSpec): string | undefined =>
  workerKey && `${workerKey}${JSON.stringify(options.context ?? {})}`;

/**
 * The time per item of the jobs that share workers (ADR 31). A small job would end before its own measurement helps. A wrong time only
 * costs time, because each part has a time slice.
 */
export class EarlierTimes {
  readonly #msPerItem = new Map<string, number | undefined>();

  record(spec: JobSpec, msPerItem: number | undefined): void {
    const work = describeWork(spec);
    if (work === undefined) return;
    this.#msPerItem.delete(work);
    this.#msPerItem.set(work, msPerItem);
    const [oldest] = this.#msPerItem.keys();
    if (this.#msPerItem.size > workKindsMax) this.#msPerItem.delete(oldest!);
  }

  /** Returns the time per item of the latest job with the same work (ms). */
  find(spec: JobSpec): number | undefined {
    const work = describeWork(spec);
    return work === undefined ? undefined : this.#msPerItem.get(work);
  }
}
