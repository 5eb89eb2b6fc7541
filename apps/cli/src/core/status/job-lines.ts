import { type JobRow, type NodeView, isAvailable } from '@das/contracts';
import { formatCount, formatNumber } from '@das/kernel';

/** The open jobs that the user may see. */
export interface OpenJobs {
  readonly rows: readonly Pick<JobRow, 'id' | 'state' | 'waiting'>[];
  /** False if the list was cut, because it is very long. */
  readonly isComplete: boolean;
  /** True if the list lacks the jobs of other users. */
  readonly isOwn: boolean;
}

type Load = Pick<NodeView, 'state' | 'slots' | 'jobSlots'> & Partial<Pick<NodeView, 'running'>>;

/** Maximum number of different reasons for waiting that are shown. */
const reasonsMax = 5;

/** Returns the number of slots in which other jobs than `known` run. */
export function countOtherSlots(nodes: readonly Load[], known: readonly { readonly id: string }[]): number {
  const ids = new Set(known.map(({ id }) => id));
  const countOn = ({ jobSlots = {}, running = Infinity }: Load): number => {
    const used = Object.entries<number>(jobSlots).reduce((sum, [job, slots]) => sum + (ids.has(job) ? 0 : slots), 0);
    // Small jobs that share a slot each count as a whole one.
    return Math.min(used, running);
  };
  return nodes.reduce((sum, node) => sum + countOn(node), 0);
}

/** Returns the numbers of jobs and of busy slots, and then the reasons why jobs wait. */
export function describeJobs({ rows, isComplete, isOwn }: OpenJobs, nodes: readonly Load[]): string[] {
  const waiting = rows.filter(({ state }) => state === 'waiting');
  const counts = `${isComplete ? '' : 'at least '}${formatNumber(rows.length - waiting.length)} running, ${formatNumber(waiting.length)} waiting`;
  const slots = nodes.filter(isAvailable).reduce((sum, node) => sum + node.slots, 0);
  const busy = `${formatNumber(countOtherSlots(nodes, []))} of ${formatCount(slots, 'slot')} busy`;
  const others = isOwn && isComplete ? countOtherSlots(nodes, rows) : 0;
  const share = others > 0 ? `, ${formatNumber(others)} with jobs of other users` : '';
  return [`${counts}${isOwn ? ' (yours)' : ''}; ${busy}${share}`, ...describeWaits(waiting)];
}

function describeWaits(rows: OpenJobs['rows']): string[] {
  const reasons = new Map<string, { readonly id: string; readonly more: number }>();
  // The rows begin with the newest job, so the oldest one names each reason.
  for (const { id, waiting } of rows)
    if (waiting) reasons.set(waiting.text, { id, more: (reasons.get(waiting.text)?.more ?? -1) + 1 });
  return [...reasons]
    .slice(-reasonsMax)
    .map(([text, { id, more }]) => `${id}${more > 0 ? ` and ${formatNumber(more)} more` : ''}: ${text}`);
}
