import { formatSample } from './checks.js';

/** What a job has done to the files of one item, which appends the name of its node to a log and then moves its input. */
export interface ItemEffects {
  /** Counts from 1, as the messages of `das` do. */
  readonly item: number;
  /** The lines of the log. */
  readonly nodes: readonly string[];
  readonly isMoved: boolean;
}

/**
 * Returns the items that the notes of `das` name as interrupted. The note about an incomplete journal does not count, because no fault of
 * the run damages a journal, and because it could excuse a whole job.
 */
export const listInterrupted = (notes: string): Set<number> =>
  new Set([...notes.matchAll(/\bitem (\d+) was interrupted/gm)].map(([, item]) => Number(item)));

/** Checks that each item has run once, unless `das` has named it as interrupted. Returns the violations. */
export function checkEffects(effects: readonly ItemEffects[], interrupted: ReadonlySet<number>): string[] {
  const lost = effects.filter(({ nodes, isMoved }) => nodes.length === 0 || !isMoved);
  const repeated = effects.filter(({ item, nodes }) => nodes.length > 1 && !interrupted.has(item));
  return [...describeItems(lost, 'have not completed'), ...describeItems(repeated, 'were repeated silently')];
}

function describeItems(items: readonly ItemEffects[], what: string): string[] {
  const samples = items.map(({ item, nodes }) => `${item} (${nodes.join(' ')})`);
  return items.length === 0 ? [] : [`${items.length} items ${what}: ${formatSample(samples)}`];
}
