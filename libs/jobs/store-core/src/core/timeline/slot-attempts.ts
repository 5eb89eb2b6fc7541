import { type AttemptOutcome, type PartKind, phaseIndex } from '@das/contracts';
import { type NodeId } from '@das/kernel';
import { type JobEnd, type StoredAttempt, type StoredPart, listAttempts, outrunReason } from '../parts.js';

/** An ended attempt that used a slot. Times come from the clock of the store (ms). */
export interface SlotAttempt {
  readonly node: NodeId;
  /** Negative if the slot is not known. In this case, {@link placeAttempts} determines it. */
  readonly slot: number;
  /** Time at which the attempt took the slot. */
  readonly from: number;
  readonly to: number;
  readonly item: number;
  /**
   * Number of items that are done or have failed permanently. If the attempt was not committed, this is the number of items in its part.
   */
  readonly items: number;
  readonly out: AttemptOutcome;
  readonly kind: PartKind;
  readonly attempt: number;
  readonly phases: readonly number[];
  /** The attempt ran next to another attempt of its part, which committed. */
  readonly isOutrun?: boolean;
}

export type UsedSlot = Pick<SlotAttempt, 'node' | 'slot'>;
const unknownSlot = -1;

/**
 * Finds a slot for each attempt whose node did not report the slot.
 * - The attempt gets a slot of its node that was free before the attempt ended.
 * - If no slot was free, the attempt never ran, and is omitted. But an attempt that another one has outrun gets a further slot.
 * - If no slot of the node is known, the slots are numbered from 0, and no attempt is omitted. The scheduler queues no attempts on a node
 *   that has returned no result yet, so all of them were running.
 * `known`: further slots of the nodes, in addition to the slots of the attempts.
 */
export function placeAttempts(attempts: readonly SlotAttempt[], known: readonly UsedSlot[] = []): SlotAttempt[] {
  const placed = attempts.filter(({ slot }) => slot !== unknownSlot);
  const unplaced = attempts.filter(({ slot }) => slot === unknownSlot).sort((a, b) => a.from - b.from);
  if (unplaced.length === 0) return placed;
  const toNode = ({ node }: UsedSlot): NodeId => node;
  const placedOn = Map.groupBy(placed, toNode);
  const knownOn = Map.groupBy(known, toNode);
  for (const [name, waiting] of Map.groupBy(unplaced, toNode)) {
    const own = placedOn.get(name) ?? [];
    const slots = [...new Set([...own, ...(knownOn.get(name) ?? [])].map(({ slot }) => slot))].sort((a, b) => a - b);
    for (const attempt of waiting) {
      const candidates = slots.length > 0 ? slots : Array.from({ length: own.length + 1 }, (_, number) => number);
      const further =
        attempt.isOutrun === true ? [findUnusedSlot([...candidates, ...own.map(({ slot }) => slot)])] : [];
      const found = placeAttempt(attempt, candidates, own) ?? placeAttempt(attempt, further, own);
      if (found === undefined) continue;
      own.push(found);
      placed.push(found);
    }
  }
  return placed;
}

function findUnusedSlot(used: readonly number[]): number {
  let slot = 0;
  while (used.includes(slot)) slot += 1;
  return slot;
}

/**
 * Finds the slot that became free first, and returns the attempt with this slot. If the slot was still busy when the attempt was assigned,
 * the returned attempt starts when the slot became free. Returns undefined if no slot was free before the attempt ended.
 */
function placeAttempt(
  attempt: SlotAttempt,
  slots: readonly number[],
  others: readonly SlotAttempt[],
): SlotAttempt | undefined {
  const starts = new Map(slots.map((slot) => [slot, attempt.from]));
  for (const other of others) {
    const start = starts.get(other.slot);
    if (start === undefined) continue;
    if (other.to < attempt.to) starts.set(other.slot, Math.max(start, other.to));
    else if (other.from <= attempt.from || other.from < attempt.to - overlapMs) starts.delete(other.slot);
  }
  const [first] = [...starts].sort(([, one], [, other]) => one - other);
  return first && { ...attempt, slot: first[0], from: first[1] };
}

/**
 * Maximum overlap of two attempts on the same slot (ms). They can overlap because the next attempt is assigned shortly before the slot is
 * free.
 */
const overlapMs = 100;

/** Returns the ended attempts of a part. */
export const listSlotAttempts = (part: StoredPart, job: JobEnd): SlotAttempt[] =>
  listAttempts(part, job).flatMap((attempt) => toSlotAttempt(part, attempt) ?? []);

function toSlotAttempt(part: StoredPart, stored: StoredAttempt): SlotAttempt | undefined {
  const { node, attempt, startedAt, endedAt = startedAt, state, division, end } = stored;
  const { kind, from: item, timing } = part;
  const base = { node, attempt, kind, item, to: endedAt };
  if (state === 'ended') {
    const out = end === 'nodeLost' ? 'lost' : 'spare';
    const slot = stored.slot ?? unknownSlot;
    const outrun = stored.reason === outrunReason && { isOutrun: true };
    return { ...base, slot, from: startedAt, items: part.to - item, out, phases: [], ...outrun };
  }
  if (state !== 'committed' || timing === undefined) return undefined;
  const { slot, phases } = timing;
  const from = Math.min(endedAt, startedAt + (phases[phaseIndex.queued] ?? 0));
  const done = kind === 'map' ? 'done' : 'step';
  const out = part.state === 'failed' ? 'failed' : (division?.outcome ?? done);
  return { ...base, slot, from, items: division?.items ?? part.to - item, out, phases };
}
