import type { OpenPart, Pin } from '@das/contracts';
import type { NodeId, PartId } from '@das/kernel';
import { type PartFacts, type TrackedPart, JobParts, PendingParts, RankedQueue } from '@das/scheduler/core';

/* A pin keeps a part on a local node. The part has started locally, or a remote node has given it up (ADR 27). */

/** The stored facts about the place of a part. */
interface Place {
  /** The field `remoteUse` of the last assignment. */
  remoteUse: OpenPart['remoteUse'];
  pin: Pin | undefined;
}

/** The open parts of a workspace job, with their pins. */
export class PinnedParts extends JobParts {
  /** For each node, the number of parts whose pin suspects it. */
  readonly suspicions = new Map<NodeId, number>();
  readonly #places = new WeakMap<TrackedPart, Place>();

  getPlace(part: TrackedPart): Place {
    return this.#places.get(part)!;
  }

  override add(open: PartFacts, now: number): TrackedPart {
    const part = super.add(open, now);
    this.#places.set(part, { remoteUse: open.remoteUse, pin: open.pin });
    this.#count(part, 1);
    return part;
  }

  override remove(id: PartId): void {
    const part = this.get(id);
    if (part !== undefined) this.#count(part, -1);
    super.remove(id);
  }

  /** Returns the change that the store must save. A plain pin does not replace a suspicion. */
  pin(part: TrackedPart, pin: Pin | undefined): { pin?: Pin } {
    const place = this.getPlace(part);
    if (pin === undefined || (place.pin !== undefined && pin.suspicion === undefined)) return {};
    this.#count(part, -1);
    place.pin = pin;
    this.#count(part, 1);
    return { pin };
  }

  #count(part: TrackedPart, change: 1 | -1): void {
    const node = this.getPlace(part).pin?.suspicion?.node;
    if (node !== undefined) this.suspicions.set(node, (this.suspicions.get(node) ?? 0) + change);
  }
}

/** Has a further queue with the pending parts that may run remotely. So a part that waits for a local node blocks no remote node. */
export class PortableParts extends PendingParts<TrackedPart> {
  /** Number of items in the parts that may start remotely. */
  portableItems = 0;
  readonly #portable = new RankedQueue<TrackedPart>();

  constructor(private readonly isPortable: (part: TrackedPart) => boolean) {
    super();
  }

  /** Returns the next part that may start remotely. */
  peekPortable(): TrackedPart | undefined {
    return this.#portable.peek();
  }

  override delete(part: TrackedPart): void {
    if (this.#portable.has(part)) this.portableItems -= part.to - part.from;
    this.#portable.delete(part);
    super.delete(part);
  }

  protected override enqueue(part: TrackedPart): void {
    super.enqueue(part);
    if (!this.isPortable(part) || this.#portable.has(part)) return;
    this.#portable.set(part, part.from, 0);
    this.portableItems += part.to - part.from;
  }
}
