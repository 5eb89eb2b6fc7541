import { limits } from '@das/contracts';
import { type NodeId, deleteOldest } from '@das/kernel';

/** Time without an announcement after which a telemetry service counts as unavailable (ms). Services announce themselves every second. */
const silentMsMax = 3_000;
/**
 * Number of telemetry services that announce themselves. They run on the nodes whose names come first in the alphabet. The first one
 * reports alerts. If it stops, the second one takes over at once. Only these two, the collectors, receive the heartbeats of all nodes. All
 * others are silent, so the number of messages does not grow with the cluster.
 */
const announcersMax = 2;
/** A collector that has begun this much earlier than another one knows more of the past (ms). */
const seniorMs = 10_000;

/** The telemetry services that can report alerts and traces for the cluster. `now` is always monotonic time (ms). */
export class Reporters {
  readonly #seen = new Map<NodeId, { readonly at: number; readonly collectsSince: number | undefined }>();

  constructor(private readonly self: NodeId) {}

  record(node: NodeId, now: number, collectsSince?: number): void {
    this.#seen.set(node, { at: now, collectsSince });
    deleteOldest(this.#seen, limits.nodesMax);
  }

  remove(node: NodeId): void {
    this.#seen.delete(node);
  }

  /** Returns whether this node is the first one: its name comes first in the alphabet among the available telemetry services. */
  isFirst(now: number): boolean {
    return this.#seen.has(this.self) && this.#countEarlier(now) === 0;
  }

  mustAnnounce(now: number): boolean {
    return this.#countEarlier(now) < announcersMax;
  }

  /** Returns the other collectors that know more than this node, the oldest first. `ownSince` is undefined if this node is no collector. */
  listSeniors(now: number, ownSince = Infinity): NodeId[] {
    const getSince = (node: NodeId): number => this.#seen.get(node)?.collectsSince ?? Infinity;
    const seniors = this.#listPresent(now).filter((node) => getSince(node) < ownSince - seniorMs);
    return seniors.sort((one, other) => getSince(one) - getSince(other));
  }

  #countEarlier(now: number): number {
    return this.#listPresent(now).filter((node) => node < this.self).length;
  }

  #listPresent(now: number): NodeId[] {
    for (const [node, { at }] of this.#seen) if (now - at > silentMsMax) this.#seen.delete(node);
    return [...this.#seen.keys()];
  }
}
