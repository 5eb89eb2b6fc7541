import { type AttemptFinished, type StoredOptions, type JobRecord, type OpenPart, limits } from '@das/contracts';
import { getBackoffMs } from '@das/kernel';
import type { AssignerState, TrackedPart } from '../state.js';

/** Pause before the second retry if the job has no `retryDelayMs` (ms). In that case, the first retry has no pause. */
const secondRetryMs = 1_000;
/** Maximum pause before a retry if the job has no `retryDelayMs` (ms). */
const laterRetryMsMax = 60_000;

/**
 * Returns the pause before a retry (ms). The pause doubles with each retry. It varies by up to 20 %, so that items that failed together are
 * not all retried at the same moment. `tries` is 1 for the first retry.
 */
export function getRetryDelayMs({ retryDelayMs: firstMs }: StoredOptions, tries: number, part: string): number {
  if (firstMs === undefined && tries < 2) return 0;
  const pauseMs =
    firstMs === undefined
      ? getBackoffMs(secondRetryMs, tries - 2, laterRetryMsMax)
      : getBackoffMs(firstMs, tries - 1, limits.retryDelayMsMax);
  return Math.round(pauseMs * (0.8 + 0.4 * toFraction(part)));
}

/** Adds the pause of the job to a new part if the part is a retry and the script has not chosen a pause for it. */
export function withRetryDelay(options: StoredOptions, child: OpenPart): OpenPart {
  if (child.tries === 0 || child.cooldownMs !== undefined) return child;
  return { ...child, cooldownMs: getRetryDelayMs(options, child.tries, child.part) };
}

const toPauseKey = (job: string, generation: number, part: string): string => `${job}/${generation}/${part}`;

/** Copies the retry pauses that have not ended from the old to the new state, because the store does not know them. */
export function keepPauses(before: AssignerState, after: AssignerState, now: number): void {
  for (const [key, until] of before.pauses) if (until > now) after.pauses.set(key, until);
  for (const [id, { record, parts }] of before.jobs)
    for (const { part, cooldownUntil } of parts.values())
      if (cooldownUntil > now) after.pauses.set(toPauseKey(id, record.generation, part), cooldownUntil);
}

/** Keeps the retry pauses that a script has chosen. They are only in the report of the attempt, which the scheduler is about to discard. */
export function keepChosenPauses({ pauses }: AssignerState, { attempt, children }: AttemptFinished, now: number): void {
  for (const { part, cooldownMs } of children)
    if (cooldownMs !== undefined) pauses.set(toPauseKey(attempt.job, attempt.generation, part), now + cooldownMs);
}

/** Adds the remaining retry pause to a part that was loaded from the store. `known` is the part as this leader knew it before. */
export function withKnownPause(
  { pauses }: AssignerState,
  { spec, generation }: JobRecord,
  part: OpenPart,
  known: TrackedPart | undefined,
  now: number,
): OpenPart {
  const until = known?.cooldownUntil ?? pauses.get(toPauseKey(spec.job, generation, part.part)) ?? 0;
  return until > now ? { ...part, cooldownMs: Math.max(part.cooldownMs ?? 0, until - now) } : part;
}

/** Maps a text to a number from 0 to 1. Similar texts get different numbers (hash FNV-1a). */
function toFraction(text: string): number {
  let hash = 0x811c9dc5;
  for (const char of text) hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193);
  return (hash >>> 0) / 2 ** 32;
}
