import type { OutputKind, PartKind } from '@das/contracts';
import type { Division, StoredAttempt, StoredPart } from '@das/store-core';
import type { NodeId } from '@das/kernel';
import { type Sql, raw } from './sql.js';

/**
 * Enums of the contracts, stored as small numbers because millions of rows contain them. Only append values, because stored rows keep their
 * numbers. A new value also needs a migration that extends the check constraints, the views and the comments of the columns.
 */
export const partKinds: readonly PartKind[] = ['split', 'map', 'reduce', 'gather', 'main'];
export const outputKinds: readonly OutputKind[] = ['map', 'shuffle', 'reduce', 'gather', 'main', 'command', 'files'];
export const endedPartStates: readonly StoredPart['state'][] = ['committed', 'failed', 'cancelled', 'replaced'];

export const encodePartKind = (kind: PartKind): number => partKinds.indexOf(kind);
export const encodeOutputKind = (kind: OutputKind): number => outputKinds.indexOf(kind);
export const encodeEndedState = (state: StoredPart['state']): number => endedPartStates.indexOf(state);

/**
 * Returns the enum value for a stored number.
 * @throws RangeError if the number is unknown. In this case, a newer version of the service has stored it.
 */
export function decodeCode<T>(words: readonly T[], code: number): T {
  const word = words[code];
  if (word === undefined) throw new RangeError(`the stored code ${code} is unknown`);
  return word;
}

const divisionOutcomes: readonly Division['outcome'][] = ['done', 'again', 'failed'];

const shortMsMax = 32_767;

/**
 * Encodes a duration in two bytes, because millions of parts have several durations. Durations up to 32 s are stored in milliseconds.
 * Longer ones are stored as a negative number of seconds, up to 9 hours.
 */
export const encodeDuration = (ms: number): number =>
  ms <= shortMsMax ? Math.round(ms) : -Math.min(shortMsMax, Math.round(ms / 1_000));
export const decodeDuration = (code: number): number => (code < 0 ? -1_000 * code : code);
/** Maximum of the column `ran_ms` of the parts (24 days). */
export const ranMsMax = 2 ** 31 - 1;
/** SQL expression that decodes a column like {@link decodeDuration}. */
export const decodeDurationSql = (column: string): Sql =>
  raw(`(case when ${column} < 0 then -1000 else 1 end * ${column})`);

/**
 * The stored form of an attempt. SQL statements and the view `attempt_history` find the values by their position.
 * - Live: `[attempt, node, term, startedAt]`.
 * - Committed: also the duration in milliseconds. If the commit divided the part, also the outcome and the number of items. The times of a
 *   part's only attempt are 0, because other columns of the part contain them.
 * - Ended without a commit: also the duration, the reason and the slot. If the leader ended the attempt, also `nodeLost` or `queued`.
 */
type AttemptTuple = [
  number,
  string,
  number,
  number,
  number?,
  (string | number)?,
  (number | null)?,
  StoredAttempt['end']?,
];

/**
 * Encodes the attempts of a part as text, which is stored in the row of the part. So a commit locks and writes only one row. A separate
 * table would need twice the space.
 */
export function formatAttempts(attempts: readonly StoredAttempt[]): string {
  return JSON.stringify(attempts.map(toTuple));
}

function toTuple(stored: StoredAttempt): AttemptTuple {
  const { attempt, node, term, startedAt, state, endedAt = startedAt, reason = '', division, end } = stored;
  const start = [attempt, node, term, startedAt] as const;
  if (state === 'live') return [...start];
  const ran = endedAt - startedAt;
  if (state === 'ended') {
    const facts = [...start, ran, reason, stored.slot ?? null] as const;
    return end === undefined ? [...facts] : [...facts, end];
  }
  if (division === undefined) return [...start, ran];
  return [...start, ran, divisionOutcomes.indexOf(division.outcome), division.items];
}

/** Decodes the text of {@link formatAttempts}. */
export function parseAttempts(text: string): StoredAttempt[] {
  return (JSON.parse(text) as AttemptTuple[]).map((tuple) => {
    const [attempt, node, term, startedAt, ran, result, value, end] = tuple;
    const known = { attempt, node: node as NodeId, term, startedAt };
    if (ran === undefined) return { ...known, state: 'live' };
    const endedAt = startedAt + ran;
    if (typeof result === 'string')
      return { ...known, state: 'ended', endedAt, reason: result, slot: value ?? undefined, end };
    if (typeof result !== 'number' || typeof value !== 'number') return { ...known, state: 'committed', endedAt };
    const division = { outcome: decodeCode(divisionOutcomes, result), items: value };
    return { ...known, state: 'committed', endedAt, division };
  });
}
