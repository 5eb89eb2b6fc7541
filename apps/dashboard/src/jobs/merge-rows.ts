import type { JobGroup, JobRow } from '@das/contracts';

export interface Merged {
  readonly rows: readonly JobRow[];
  /** New jobs that are not in the list yet. */
  readonly newer: readonly JobRow[];
}

/** Updates the rows of the job list with newer data from the event stream. Removes rows that no longer match the filter. */
export function mergeRows(loaded: readonly JobRow[], live: readonly JobRow[], groups: readonly JobGroup[]): Merged {
  const latest = new Map(live.map((row) => [row.id, row]));
  const isWanted = ({ state }: JobRow): boolean => groups.length === 0 || groups.includes(state);
  const known = new Set(loaded.map(({ id }) => id));
  const first = loaded[0]?.createdAt ?? -Infinity;
  const newer = live.filter((row) => !known.has(row.id) && row.createdAt >= first && isWanted(row));
  return {
    rows: loaded.map((row) => latest.get(row.id) ?? row).filter(isWanted),
    newer: newer.sort((one, other) => other.createdAt - one.createdAt),
  };
}
