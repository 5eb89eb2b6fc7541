import { limits } from '@das/contracts';
import { type NodeId, deleteOldest } from '@das/kernel';

/** Time without an announcement after which a telemetry service counts as unavailable (ms). Services announce themselves every second. */
const silentMsMax = 3_000;
/**
 * Number of telemetry services that announce themselves. They run on the nodes whose names come first in the alphabet. The first one
 * reports alerts. If it stops, the second one takes over at once. All others are silent, so the number of messages does not grow with the
 * cluster.
 */
const announcersMax = 2;

/** The telemetry services that can report alerts and traces for the cluster. `now` is always monotonic time (ms). */
export class Reporters {
  readonly #seenAt = new Map<NodeId, number>();

  constructor(private readonly self: NodeId) {}

  record(node: NodeId, now: number): void {
    this.#seenAt.set(node, now);
    deleteOldest(this.#seenAt, limits.nodesMax);
  }

  remove(node: NodeId): void {
    this.#seenAt.delete(node);
  }

  /** Returns whether this node is the first one: its name comes first in the alphabet among the available telemetry services. */
  isFirst(now: number): boolean {
    return this.#seenAt.has(this.self) && this.#countEarlier(now) === 0;
  }

  mustAnnounce(now: number): boolean {
    return this.#countEarlier(now) < announcersMax;
  }

  #countEarlier(now: number): number {
    for (const [node, at] of this.#seenAt) if (now - at > silentMsMax) this.#seenAt.delete(node);
    return [...this.#seenAt.keys()].filter((node) => node < this.self).length;
  }
}
