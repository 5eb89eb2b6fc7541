import type { Place } from '@das/contracts';
import type { TrackedNode } from '../tracker/tracked-node.js';

/** An item in a place that has run for this time (ms) may never end. So nobody should wait for its worker to become empty. */
export const pinnedAfterMs = 5_000;

/** The slots of a node that long items in places hold: one worker for each of their keys. Valid for one plan. */
export class PinnedSlots {
  readonly #keys = new Set<string>();
  readonly count: number = 0;

  constructor(
    private readonly node: TrackedNode,
    now: number,
  ) {
    for (const { place, sentAt, slots } of node.places.count > 0 ? node.live.values() : []) {
      if (place === undefined || now - sentAt < pinnedAfterMs || this.#keys.has(place.key)) continue;
      this.#keys.add(place.key);
      this.count += Math.round(slots * place.perWorker);
    }
  }

  /** Returns whether an item fits beside a long one, where it delays no job that waits for a slot. */
  hasRoomFor(place: Place | undefined): boolean {
    return place !== undefined && this.#keys.has(place.key) && this.node.places.countTaken(place) < place.perWorker;
  }
}
