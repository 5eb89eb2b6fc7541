import { type FailureGroup, type FailuresView, type JobView, api, describePart, isJobEnded } from '@das/contracts';
import { formatCount } from '@das/kernel';
import { withJobHint } from '../client/cli-client.js';
import { readWholeLines } from '../client/read-whole-lines.js';
import type { Context } from '../context.js';
import { formatHint, indentText, indentTraceback } from '../output/job.js';

/**
 * `das failures ID`: prints the failed items of a job, grouped by error. With `--json`, prints every failed item with its input and its
 * error.
 */
export async function printFailures(context: Context, given: string): Promise<void> {
  const client = await context.createClient();
  const job = await client.call(api.getJob, { job: given });
  const copyAll = async (): Promise<void> => {
    for await (const bytes of readWholeLines(client, api.listFailures, { job: job.id, items: true }))
      await context.io.out(bytes);
  };
  await context.printEither({
    text: async () =>
      context.print(undefined, formatFailures(job, await client.call(api.listFailures, { job: job.id }))),
    json: () => client.learn().then(() => withJobHint(job.id, copyAll())),
  });
}

/** Returns the failures of a job: for each group the number of items, the error, the first items and the traceback. */
function formatFailures(job: JobView, { groups, more }: FailuresView): string {
  if (groups.length === 0) return `no item of job ${job.id} has failed${isJobEnded(job.state) ? '' : ' so far'}`;
  const rest = more > 0 ? [`${formatCount(more, 'more item')} failed for other reasons`] : [];
  const hint = `all failed items with their input: das failures ${job.id} --json`;
  return [...groups.map(formatGroup), ...rest, hint].join('\n\n');
}

function formatGroup(group: FailureGroup): string {
  const { items, numbers, message, messages, first, traceback, hint } = group;
  if (messages !== undefined && items > 0) return formatMixedGroup(group, messages);
  const further = items > numbers.length ? ', …' : '';
  const place = first.node === undefined ? '' : ` (${numbers.length > 1 ? 'the first ' : ''}on ${first.node})`;
  const where =
    numbers.length === 0
      ? describePart(first.part)
      : `${numbers.length > 1 ? 'items' : 'item'} ${numbers.map((item) => item + 1).join(', ')}`;
  return [
    indentText(items === 0 ? message : `${formatCount(items, 'item')}: ${message}`),
    `  at: ${where}${further}${place}`,
    ...(first.text === undefined ? [] : [`  item: ${indentText(first.text)}`]),
    ...indentTraceback(traceback),
    ...formatHint(hint, first.node),
  ].join('\n');
}

/** A message often names a file of its item, so it must not seem to apply to the others. */
function formatMixedGroup(group: FailureGroup, messages: readonly string[]): string {
  const { items, numbers, message, first, traceback, hint } = group;
  const name = first.item === undefined ? describePart(first.part) : `item ${first.item + 1}`;
  const place = first.node === undefined ? '' : ` (on ${first.node})`;
  const others = numbers.flatMap((item, at) =>
    item === first.item ? [] : `  item ${item + 1}: ${indentText(messages[at] ?? '')}`,
  );
  const unlisted = items - others.length - 1;
  return [
    `${formatCount(items, 'item')} with similar errors:`,
    `  ${name}${place}: ${indentText(message)}`,
    ...(first.text === undefined ? [] : [`    input: ${indentText(first.text)}`]),
    ...indentTraceback(traceback),
    ...formatHint(hint, first.node).map((line) => `  ${line}`),
    ...others,
    ...(unlisted > 0 ? [`  and ${formatCount(unlisted, 'more item')}`] : []),
  ].join('\n');
}
