import type { NewPart, OpenPart, PartKind, RepeatCause } from '@das/contracts';
import type { NodeId, PartId } from '@das/kernel';
import { Table } from './table.js';
import type { LiveAttempt } from './tracked-node.js';

export interface TrackedPart {
  readonly part: PartId;
  readonly kind: PartKind;
  readonly from: number;
  readonly to: number;
  readonly tries: number;
  /** Number of the `tries` that have used no retry. */
  readonly pauses: number;
  avoid: NodeId | undefined;
  /** The item was stopped for memory, so its retry gets more slots. */
  needsMemory: boolean;
  /** A worker that the item shared with other jobs has died, so its retry takes no place. */
  readonly runsAlone: boolean;
  /** End of the wait for these slots. */
  wideUntil?: number;
  /** Number of times that a node returned the part unfinished. */
  returned: number;
  lastAttempt: number;
  /** Set if the items may have run before, and may have had effects. */
  repeat: RepeatCause | undefined;
  /** The part has had a speculative attempt, so it gets no further one. */
  hadSpeculativeAttempt: boolean;
  /** Time before which no attempt of the part may start: the end of the pause before a retry. */
  cooldownUntil: number;
  readonly live: Map<number, LiveAttempt>;
  /** The attempt that the leader ended last. Its node may have been silent only, and can still commit it. */
  former?: LiveAttempt | undefined;
  /** Set while the last attempt has ended with the loss of this node, and no other one has started. */
  lostOn: NodeId | undefined;
}

/** A new part, or one that the store has returned. */
export type PartFacts = Omit<NewPart, 'job' | 'generation'> & Partial<OpenPart>;

/** The open parts of a job, and the counts that follow from them. */
export class JobParts extends Table<PartId, TrackedPart> {
  /** Number of parts with an item that is retried. */
  retrying = 0;
  /** Steps whose part was saved or loaded. If the job has no open part, these steps have ended. */
  readonly ensured = new Set<PartKind>();

  /** Adds an unknown part, without its attempts. */
  add(open: PartFacts, now: number): TrackedPart {
    const part: TrackedPart = {
      part: open.part,
      kind: open.kind,
      from: open.from,
      to: open.to,
      tries: open.tries,
      pauses: open.pauses ?? 0,
      avoid: open.avoid,
      needsMemory: open.needsMemory === true,
      runsAlone: open.runsAlone === true,
      returned: open.returns ?? 0,
      hadSpeculativeAttempt: open.hadSpeculativeAttempt === true,
      lastAttempt: open.lastAttempt ?? 0,
      cooldownUntil: now + (open.cooldownMs ?? 0),
      live: new Map(),
      lostOn: open.lostOn,
      repeat: open.repeat,
    };
    this.rows.set(part.part, part);
    this.#count(part, 1);
    if (part.kind !== 'map') this.ensured.add(part.kind);
    return part;
  }

  remove(id: PartId): void {
    const part = this.get(id);
    if (part !== undefined) this.#count(part, -1);
    this.rows.delete(id);
  }

  #count({ kind, tries }: TrackedPart, change: 1 | -1): void {
    if (kind === 'map' && tries > 0) this.retrying += change;
  }
}
