import { Condition } from '@das/api-client';
import type { ItemError } from './errors.js';
import { toLine } from './items.js';
import type { PoolMapOptions, Settled, SettledItem } from './types.js';

/** No further item is read while the JSON of the unconsumed items has this length (characters). */
const charsMax = 64 * 1024 * 1024;

const defaultReadAhead = 10_000;

interface ReadAheadOptions {
  readonly ordered: boolean;
  readonly readAhead: number;
  readonly batchSize?: number | undefined;
}

/** Adds the defaults. @throws RangeError. */
export function toReadAheadOptions({ ordered = true, readAhead = defaultReadAhead }: PoolMapOptions): ReadAheadOptions {
  if (!(readAhead >= 1)) throw new RangeError(`readAhead must be at least 1, but it is ${readAhead}`);
  return { ordered, readAhead };
}

/** An item that was read, and whose result is not consumed yet. */
export interface Entry<Item> {
  readonly index: number;
  readonly item: Item;
  readonly line: string;
}

/** Runs each item as soon as it is read. Without a runner, the items wait in `unsent`. */
export interface ItemRunner<Item, Result> {
  readonly hasRoom: () => boolean;
  /** Never rejects. */
  readonly run: (index: number, item: Item) => Promise<Settled<Result>>;
}

/** The items between the input of `map` and its consumer. Reads the input only while there is room, and puts the results in order. */
export class ReadAhead<Item, Result> {
  readonly changes: Condition;
  /** The items that no job has taken yet. */
  unsent: Entry<Item>[] = [];
  isInputEnded = false;
  /** The outcomes that are not consumed yet, by their position in the output. */
  readonly #settled = new Map<number, readonly [Entry<Item>, Settled<Result>]>();
  readonly #counts = { read: 0, settled: 0, consumed: 0, chars: 0 };
  #inputFailure: { readonly thrown: unknown } | undefined;

  constructor(
    private readonly options: ReadAheadOptions,
    signal: AbortSignal,
    private readonly runner?: ItemRunner<Item, Result>,
  ) {
    this.changes = new Condition(signal);
  }

  /** Reads the input until it ends or the signal aborts. Never fails: {@link take} throws the error after the earlier results. */
  async read(items: Iterable<Item> | AsyncIterable<Item>): Promise<void> {
    try {
      for await (const item of items) {
        const index = this.#counts.read++;
        if (this.runner === undefined) this.#addUnsent(index, item);
        else void this.runner.run(index, item).then((outcome) => this.settle({ index, item, line: '' }, outcome));
        this.changes.notify();
        await this.changes.waitUntil(() => this.#hasRoom());
      }
    } catch (thrown) {
      this.#inputFailure = { thrown };
    }
    this.isInputEnded = true;
    this.changes.notify();
  }

  /** Records the outcome of an item. */
  settle(entry: Entry<Item>, outcome: Settled<Result>): void {
    this.#settled.set(this.options.ordered ? entry.index : this.#counts.settled, [entry, outcome]);
    this.#counts.settled += 1;
    this.changes.notify();
  }

  /** Resolves with the next outcome, or with undefined after the last one. @throws the error of the input; the reason of the signal. */
  async take(): Promise<SettledItem<Item, Result> | undefined> {
    const counts = this.#counts;
    await this.changes.waitUntil(
      () => this.#settled.has(counts.consumed) || (this.isInputEnded && counts.consumed === counts.read),
    );
    const [entry, outcome] = this.#settled.get(counts.consumed) ?? [];
    if (entry === undefined || outcome === undefined) {
      if (this.#inputFailure) throw this.#inputFailure.thrown;
      return undefined;
    }
    this.#settled.delete(counts.consumed++);
    counts.chars -= entry.line.length;
    this.changes.notify();
    return { ...outcome, item: entry.item };
  }

  #hasRoom(): boolean {
    const { read, consumed, chars } = this.#counts;
    // The cluster waits until a batch is full.
    if (read - consumed < (this.options.batchSize ?? 0)) return true;
    return read - consumed < this.options.readAhead && chars < charsMax && this.runner?.hasRoom() !== false;
  }

  /** An item that cannot be sent fails alone. */
  #addUnsent(index: number, item: Item): void {
    try {
      const line = toLine(item, index);
      this.#counts.chars += line.length;
      this.unsent.push({ index, item, line });
    } catch (thrown) {
      this.settle({ index, item, line: '' }, { status: 'rejected', index, reason: thrown as ItemError });
    }
  }
}
