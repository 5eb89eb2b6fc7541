import { formatSample } from './checks.js';

/** What a job has done to the files of one item, which appends the name of its node to a log and then moves its input. */
export interface ItemEffects {
  /** Counts from 1, as the messages of `das` do. */
  readonly item: number;
  /** The lines of the log. */
  readonly nodes: readonly string[];
  readonly isMoved: boolean;
}

/** The items that break the rule, and those that only the known defect of copies excuses. */
export interface EffectsReport {
  readonly violations: string[];
  readonly excused: number[];
}

/**
 * Returns the items that the notes of `das` name as interrupted. The note about an incomplete journal does not count, because no fault of
 * the run damages a journal, and because it could excuse a whole job.
 */
export const listInterrupted = (notes: string): Set<number> =>
  new Set([...notes.matchAll(/^note: item (\d+) was interrupted/gm)].map(([, item]) => Number(item)));

/** Checks that each item has run once, unless `das` has named it as interrupted. `copies` are the nodes that run the job on a copy. */
export function checkEffects(
  effects: readonly ItemEffects[],
  interrupted: ReadonlySet<number>,
  copies: readonly string[],
): EffectsReport {
  const lost = effects.filter(({ nodes, isMoved }) => nodes.length === 0 || !isMoved);
  const unnamed = effects.filter(({ item, nodes }) => nodes.length > 1 && !interrupted.has(item));
  const repeated = unnamed.filter((one) => !hasLostCommitOfCopy(one, copies));
  return {
    violations: [...describeItems(lost, 'have not completed'), ...describeItems(repeated, 'were repeated silently')],
    excused: unnamed.filter((one) => !repeated.includes(one)).map(({ item }) => item),
  };
}

/**
 * Exception for a known defect: a copy returns the files of a part, and commits the part in a second step. After a fault
 * between these steps, the part runs again. So every run before the last one must have been on a copy.
 */
const hasLostCommitOfCopy = ({ nodes }: ItemEffects, copies: readonly string[]): boolean =>
  nodes.slice(0, -1).every((node) => copies.includes(node));

/**
 * Exception for a known defect: a copy leaves the job after a single item has failed there and succeeded in place, even if the worker was
 * killed from outside. The slots of that node then stay idle.
 */
export const isExpelledByKill = (notes: string, node: string): boolean =>
  new RegExp(`^note: ${node} left the job, because .* killed by SIGKILL`, 'm').test(notes);

function describeItems(items: readonly ItemEffects[], what: string): string[] {
  const samples = items.map(({ item, nodes }) => `${item} (${nodes.join(' ')})`);
  return items.length === 0 ? [] : [`${items.length} items ${what}: ${formatSample(samples)}`];
}
