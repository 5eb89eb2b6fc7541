/*
 * With `itemsPerSlot`, a slot has that many places. The items of small jobs with the same worker key take one place each, so they overlap
 * in one worker, like the items of a large job (ADR 31).
 */
import type { Needs } from './needs.js';
import { hasSharedLimit } from './quotas.js';

/** The kind of place that an attempt takes. */
export interface Place {
  /** The worker key. */
  readonly key: string;
  readonly perWorker: number;
}

/** Each item in a place is a part, with its own commit. More items are cheaper as parts that have a worker to themselves. */
export const placedItemsMax = 10;

interface PlacedJob {
  readonly sealed: boolean;
  readonly items: number;
  readonly spec: {
    readonly workerKey?: string | undefined;
    readonly command?: unknown;
    readonly functions: { readonly map: boolean; readonly reduce: boolean; readonly gather: boolean };
    readonly input: { readonly kind: string; readonly open?: unknown };
    readonly options: Needs &
      Parameters<typeof hasSharedLimit>[0] & {
        readonly itemsPerSlot?: number | undefined;
        readonly speculativeAttempts?: boolean | undefined;
      } & Partial<Record<'hosts' | 'itemsPerPart' | 'batchSize' | 'concurrency' | 'rate', unknown>>;
  };
}

/** Returns the place that each item of a job takes. Returns undefined if its parts need a worker to themselves. */
export function findPlace({ spec, sealed, items }: PlacedJob): Place | undefined {
  const { workerKey: key, command, functions, input, options } = spec;
  const { itemsPerSlot: perWorker = 1, gpus = 0, concurrency, rate } = options;
  const isSmall = sealed && items <= Math.min(perWorker, placedItemsMax) && !input.open;
  // The leader admits the items of a quota one by one, and each of them would otherwise hold a whole worker.
  if (key === undefined || perWorker === 1 || !(isSmall || hasSharedLimit(options))) return undefined;
  // Each item of a command is a process of its own.
  if (command !== undefined) return undefined;
  // The items of a batch must stay in one part.
  if (options.batchSize !== undefined) return undefined;
  if (!functions.map || functions.reduce || functions.gather || input.kind === 'split') return undefined;
  if (gpus > 0 || options.speculativeAttempts === true || (options.hosts ?? options.itemsPerPart) !== undefined)
    return undefined;
  // These options count the workers of a job, or space its items.
  const isLimited = typeof concurrency === 'string' || ((items > 1 || !sealed) && (concurrency ?? rate) !== undefined);
  return isLimited ? undefined : { key, perWorker };
}

/** Fractions of a slot are multiples of this one. It is a power of two, so that their sums are exact. */
export const slotStep = 2 ** -12;

/** Returns the share of one place in the slots of its worker. */
export const divideSlots = (slots: number, { perWorker }: Place): number =>
  Math.max(1, Math.floor(slots / perWorker / slotStep)) * slotStep;

/** The places that are taken on one node. A worker counts with all its slots as soon as one of its places is needed. */
export class TakenPlaces {
  readonly #byKey = new Map<string, { taken: number; readonly perWorker: number; readonly slots: number }>();
  count = 0;

  /** `slots` is the number of slots that one worker occupies. */
  take({ key, perWorker }: Place, slots: number): void {
    const known = this.#byKey.get(key) ?? { taken: 0, perWorker, slots };
    this.#byKey.set(key, known);
    known.taken += 1;
    this.count += 1;
  }

  release({ key }: Place): void {
    const known = this.#byKey.get(key)!;
    this.count -= 1;
    if ((known.taken -= 1) === 0) this.#byKey.delete(key);
  }

  get slots(): number {
    let sum = 0;
    for (const { taken, perWorker, slots } of this.#byKey.values()) sum += Math.ceil(taken / perWorker) * slots;
    return sum;
  }

  countTaken({ key }: Place): number {
    return this.#byKey.get(key)?.taken ?? 0;
  }

  /** Returns how many further items fit into the slots that this kind has already. */
  countSpare(place: Place): number {
    const { perWorker } = place;
    return (perWorker - (this.countTaken(place) % perWorker)) % perWorker;
  }

  get hasSpare(): boolean {
    return this.#byKey.values().some(({ taken, perWorker }) => taken % perWorker > 0);
  }
}
