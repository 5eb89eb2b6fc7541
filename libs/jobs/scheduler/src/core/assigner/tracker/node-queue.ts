import { RankedQueue } from '../queues/ranked-queue.js';
import { type TrackedNode, countOpen, hasRoom } from './tracked-node.js';

/** The nodes with a free slot, in a heap by their share of free slots. A node is sorted again only after it has changed. */
export class NodeQueue {
  readonly #open = new RankedQueue<TrackedNode>();
  readonly #changed = new Set<TrackedNode>();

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
    this.#open.delete(node);
    this.#changed.delete(node);
  }

  countWithRoom(): number {
    this.#update();
    return this.#open.size;
  }

  /**
   * Returns nodes with room. They include the best node for which `isEnough` is true, and all better nodes. If there is no such node, they
   * are all nodes with room. The best node has the largest share of free slots.
   */
  listBest(isEnough: (node: TrackedNode) => boolean): TrackedNode[] {
    this.#update();
    return this.#open.listTop(isEnough);
  }

  #update(): void {
    for (const node of this.#changed) {
      if (hasRoom(node)) this.#open.set(node, countOpen(node) / node.slots, node.order);
      else this.#open.delete(node);
    }
    this.#changed.clear();
  }
}
