import { updateItemCost } from '../part-size.js';

/** Number of classes between a duration and its double. So the median is at most 4.4 % too high. */
const classesPerDoubling = 16;

/** The durations of the committed items of a job, as a moving mean and as a histogram. Its size does not depend on the number of items. */
export class ItemTimes {
  /** The moving mean. Before the first commit, it is an estimate from a heartbeat, or undefined. */
  msPerItem: number | undefined;
  /** Number of items in the largest measured part. */
  measuredItems = 0;
  /** Number of items in each class. Class `c` contains the durations up to 2 ** (c / {@link classesPerDoubling}) ms. */
  readonly #counts = new Map<number, number>();
  #items = 0;
  #median: number | undefined;

  /** Adds the items of a part. Workers measure only the part, so each item counts with the mean duration. */
  add(items: number, busyMs: number, itemsPerSlot = 1): void {
    if (items === 0) return;
    this.msPerItem = updateItemCost(this, items, busyMs);
    this.measuredItems = Math.max(this.measuredItems, items);
    const itemMs = (busyMs * Math.min(items, itemsPerSlot)) / items;
    const key = Math.ceil(Math.log2(Math.max(1, itemMs)) * classesPerDoubling);
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + items);
    this.#items += items;
    this.#median = undefined;
  }

  /** Returns the median duration of an item (ms), or undefined if no item was added. */
  findMedian(): number | undefined {
    return (this.#median ??= this.#calculateMedian());
  }

  #calculateMedian(): number | undefined {
    let left = this.#items / 2;
    for (const [key, items] of [...this.#counts].sort(([one], [other]) => one - other))
      if ((left -= items) < 0) return 2 ** (key / classesPerDoubling);
    return undefined;
  }
}
