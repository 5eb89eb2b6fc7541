import { type FailureGroup, type FailuresView, type JobView, describePart, isJobEnded } from '@das/contracts';
import { formatCount, formatNumber } from '../core/format.js';
import { indentTraceback } from './job.js';

/** Returns the failures of a job: for each group the number of items, the error, the first items and the traceback. */
export function formatFailures(job: JobView, { groups, more }: FailuresView): string {
  if (groups.length === 0) return `no item of job ${job.id} has failed${isJobEnded(job.state) ? '' : ' so far'}`;
  const rest = more > 0 ? [`${formatCount(more, 'more item')} failed for other reasons`] : [];
  const hint = `all failed items with their input: das failures ${job.id} --json`;
  return [...groups.map(formatGroup), ...rest, hint].join('\n\n');
}

function formatGroup({ items, numbers, message, first, traceback, hint }: FailureGroup): string {
  const further = items > numbers.length ? ', …' : '';
  const place = first.node === undefined ? '' : ` (${numbers.length > 1 ? 'the first ' : ''}on ${first.node})`;
  const where =
    numbers.length === 0
      ? describePart(first.part)
      : `${numbers.length > 1 ? 'items' : 'item'} ${numbers.map((item) => item + 1).join(', ')}`;
  return [
    items === 0 ? message : `${formatNumber(items)} ${items === 1 ? 'item' : 'items'}: ${message}`,
    `  at: ${where}${further}${place}`,
    ...(first.text === undefined ? [] : [`  item: ${first.text}`]),
    ...indentTraceback(traceback),
    ...(hint === undefined ? [] : [`  hint: ${hint}`]),
  ].join('\n');
}
