import { Fault, type OpenPart } from '@das/contracts';

/** Limits that every implementation of the store uses. They keep each message well below its maximum size. */
export const pages = {
  /** Maximum number of resubmissions that a refused deletion names. */
  retriesMax: 10,
  jobsMax: 100,
  /** Maximum number of open parts in one reply. If the parts are unusually large, {@link takeFittingParts} returns fewer parts. */
  openPartsMax: 5_000,
  blocksMax: 2_000,
  /** Maximum number of output rows that one run of an attempt can store before it commits. */
  stagedRowsMax: 4_096,
} as const;

/** Returns as many values from the start of the list as fit into `bytesMax` as JSON. Returns at least one value, even if it is larger. */
export function takeFittingJson<T>(values: readonly T[], bytesMax: number): T[] {
  return takeFitting(values, (value) => Buffer.byteLength(JSON.stringify(value)), bytesMax);
}

/** Returns as many values from the start of the list as fit into `bytesMax`. Returns at least one value, even if it is larger. */
function takeFitting<T>(values: readonly T[], bytesOf: (value: T) => number, bytesMax: number): T[] {
  let bytes = 0;
  const end = values.findIndex((value, i) => (bytes += bytesOf(value)) > bytesMax && i > 0);
  return values.slice(0, end < 0 ? values.length : end);
}

/** Maximum size of a part as JSON (bytes). Excludes its ID, the node in `avoid` and its live attempts, which are counted separately. */
const openPartBytes = 260;
const liveAttemptBytes = 40;

/**
 * Returns as many open parts from the start of the list as fit into one reply. Estimates the size of each part, and never too low.
 * Measuring the exact size would slow down the start of a new leader by 10 %.
 */
export function takeFittingParts(parts: readonly OpenPart[], bytesMax: number): OpenPart[] {
  const countBytes = ({ part, avoid, live, pin, remoteUse, lostOn }: OpenPart): number =>
    live.reduce(
      (sum, { node }) => sum + liveAttemptBytes + node.length,
      openPartBytes +
        part.length +
        (avoid?.length ?? 0) +
        Buffer.byteLength(JSON.stringify({ pin, remoteUse, lostOn })),
    );
  return takeFitting(parts.slice(0, pages.openPartsMax), countBytes, bytesMax);
}

export const createStagedRowsFault = (): Fault =>
  new Fault('PAYLOAD_TOO_LARGE', `an attempt can stage at most ${pages.stagedRowsMax} output rows`, {
    hint: 'return less per item, or lower --set items-per-part',
  });

/** Returns the note that is published when the items of a job restart from zero. */
export const formatRestartNote = (generation: number, reason: string): string =>
  `the items restart from zero (generation ${generation}): ${reason}`;
