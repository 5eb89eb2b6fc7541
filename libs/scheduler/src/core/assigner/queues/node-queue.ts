import type { AssignerConfig } from '../config.js';
import { RankedQueue } from './ranked-queue.js';
import { type TrackedNode, countOpen, estimateRoom, hasRoom } from './tracked-node.js';

/**
 * Finds the nodes that can receive a part, without looking at the others. Nodes with room wait in a heap by their share of free slots, and
 * full nodes in a heap by the time of their next free slot. A node is sorted again only after it has changed or this time has come.
 */
export class NodeQueue {
  readonly #open = new RankedQueue<TrackedNode>();
  readonly #full = new RankedQueue<TrackedNode>();
  readonly #changed = new Set<TrackedNode>();

  constructor(private readonly config: AssignerConfig) {}

  /** True if a node has changed since the last search. */
  get hasChanges(): boolean {
    return this.#changed.size > 0;
  }

  /** Must be called after every change of the slots or the attempts of a node. */
  markChanged(node: TrackedNode): void {
    node.open = undefined;
    this.#changed.add(node);
  }

  delete(node: TrackedNode): void {
    for (const nodes of [this.#open, this.#full, this.#changed]) nodes.delete(node);
  }

  countWithRoom(now: number): number {
    this.#update(now);
    return this.#open.size;
  }

  /**
   * Returns nodes with room. They include the best node for which `isEnough` is true, and all better nodes. If there is no such node, they
   * are all nodes with room. The best node has the largest share of free slots.
   */
  listBest(now: number, isEnough: (node: TrackedNode) => boolean): TrackedNode[] {
    this.#update(now);
    // A node loses its room without an event if an attempt does not end when it was expected to.
    const overdue = new Set<TrackedNode>();
    const nodes = this.#open.listTop((node) => {
      if (hasRoom(this.config, node, now)) return isEnough(node);
      overdue.add(node);
      return false;
    });
    for (const node of overdue) this.#sort(node, now);
    return nodes.filter((node) => !overdue.has(node));
  }

  /** Returns the time at which a full node is expected to have room. Returns undefined if no estimate exists. */
  estimateNextRoom(now: number): number | undefined {
    this.#update(now);
    return this.#full.size === 0 ? undefined : this.#full.leastRank;
  }

  #update(now: number): void {
    for (const node of this.#changed) this.#sort(node, now);
    this.#changed.clear();
    for (let node = this.#full.peek(); node !== undefined && this.#full.leastRank <= now; node = this.#full.peek())
      this.#sort(node, now);
  }

  #sort(node: TrackedNode, now: number): void {
    if (hasRoom(this.config, node, now)) {
      this.#full.delete(node);
      return this.#open.set(node, countOpen(node) / node.slots, node.order);
    }
    this.#open.delete(node);
    const at = estimateRoom(this.config, node, now);
    if (at > now && at < Number.POSITIVE_INFINITY) this.#full.set(node, at, node.order);
    else this.#full.delete(node);
  }
}
