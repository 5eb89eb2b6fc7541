import { limits } from './limits.js';

/** A message to gossip. A message with a name replaces the queued message with the same name. */
export interface Broadcast {
  readonly message: Uint8Array;
  readonly name?: string;
  /** Called once when the message leaves the queue. The message was sent for the last time, replaced by a newer one, or dropped. */
  readonly onFinished?: () => void;
}

interface Item extends Broadcast {
  /**
   * Number of times that the message was sent. The queue is sorted by this number. So before you change it, remove the item from the queue.
   */
  transmits: number;
  readonly id: number;
}

/**
 * Returns whether `a` is sent before `b`. Messages that were sent less often come first. Among these, longer messages come first, because
 * short ones fit into the rest of a packet. Among messages of the same length, newer ones come first.
 */
function precedes(a: Item, b: Item): boolean {
  if (a.transmits !== b.transmits) return a.transmits < b.transmits;
  if (a.message.length !== b.message.length) return a.message.length > b.message.length;
  return a.id > b.id;
}

/**
 * Messages that a node gossips to random members, or sends together with pings and acks. Each message is sent a limited number of times
 * (memberlist `queue.go`).
 */
export class BroadcastQueue {
  /** Sorted by {@link precedes}. */
  readonly #items: Item[] = [];
  readonly #named = new Map<string, Item>();
  #nextId = 1;

  /**
   * `transmitLimit` returns how many times each message is sent. This number grows with the cluster, so the function is called for every
   * packet.
   */
  constructor(private readonly transmitLimit: () => number) {}

  /** Number of queued messages. */
  get length(): number {
    return this.#items.length;
  }

  /** The messages in the order in which they would be sent, for tests and inspection. */
  get ordered(): readonly { readonly message: Uint8Array; readonly transmits: number }[] {
    return this.#items;
  }

  /** Queues a broadcast. A full queue drops the message that has been sent most often. */
  add(broadcast: Broadcast): void {
    const old = broadcast.name === undefined ? undefined : this.#named.get(broadcast.name);
    if (old !== undefined) this.#finish(old);
    const item = { ...broadcast, transmits: 0, id: this.#nextId++ };
    this.#insert(item);
    if (item.name !== undefined) this.#named.set(item.name, item);
    if (this.#items.length > limits.broadcastsMax) this.prune(limits.broadcastsMax);
  }

  /**
   * Returns messages for one packet: at most `limit` bytes in total, including `overhead` bytes for each message. Counts one more
   * transmission of each returned message. A message that has now been sent often enough leaves the queue.
   */
  take(overhead: number, limit: number): Uint8Array[] {
    const transmitLimit = this.transmitLimit();
    const taken: Item[] = [];
    let remaining = limit;
    for (let at = 0; at < this.#items.length && remaining > overhead;) {
      const item = this.#items[at];
      if (item === undefined) break;
      if (overhead + item.message.length > remaining) {
        at = this.#findFitting(at, item.transmits, remaining - overhead);
        continue;
      }
      remaining -= overhead + item.message.length;
      this.#items.splice(at, 1);
      taken.push(item);
    }
    for (const item of taken) this.#markSent(item, transmitLimit);
    if (this.#items.length === 0) this.#nextId = 1;
    return taken.map((item) => item.message);
  }

  /** Keeps the first `keep` messages and drops the others. */
  prune(keep: number): void {
    while (this.#items.length > keep) {
      const last = this.#items.at(-1);
      if (last === undefined) return;
      this.#finish(last);
    }
  }

  /** Drops all messages. */
  reset(): void {
    this.prune(0);
    this.#nextId = 1;
  }

  /**
   * Records that an item was sent once more. The caller must have removed the item from the queue. If the item must be sent again, this
   * method inserts it again.
   */
  #markSent(item: Item, transmitLimit: number): void {
    item.transmits++;
    if (item.transmits < transmitLimit) return this.#insert(item);
    if (item.name !== undefined) this.#named.delete(item.name);
    item.onFinished?.();
  }

  #finish(item: Item): void {
    this.#items.splice(this.#findPosition(item), 1);
    if (item.name !== undefined) this.#named.delete(item.name);
    item.onFinished?.();
  }

  #insert(item: Item): void {
    this.#items.splice(this.#findPosition(item), 0, item);
  }

  #findPosition(item: Item): number {
    return this.#search(0, (other) => precedes(other, item));
  }

  /**
   * Searches the items from index `from` on that were sent `transmits` times. Returns the index of the first one that has at most `length`
   * bytes. If there is none, returns the index after these items.
   */
  #findFitting(from: number, transmits: number, length: number): number {
    return this.#search(from, (other) => other.transmits === transmits && other.message.length > length);
  }

  /**
   * Returns the index of the first item, from index `from` on, for which `skip` returns false. This is a binary search, so `skip` must
   * return false for all later items too.
   */
  #search(from: number, skip: (item: Item) => boolean): number {
    let low = from;
    let high = this.#items.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const item = this.#items[middle];
      if (item !== undefined && skip(item)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
