import { api } from '@das/contracts';
import { formatShellWords, toIsoString, formatCount } from '@das/kernel';
import type { Context, GlobalOptions } from '../context.js';
import { formatTable, toTerminalText } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import { type ConfirmOptions, confirmLoss } from './confirm-loss.js';

interface GroupOptions extends GlobalOptions {
  readonly owner?: string;
}

const formatCommand = ({ owner }: GroupOptions, ...words: string[]): string =>
  formatShellWords(['das', 'job', 'set-aside', ...words, ...(owner === undefined ? [] : ['--owner', owner])]);

function createNotSetAsideError(options: GroupOptions, group: string, job: string | undefined): UsageError {
  const which = job === undefined ? 'no set-aside jobs' : `not set job ${job} aside`;
  const other = options.owner === undefined ? '; for the group of another user, add --owner USER' : '';
  return new UsageError(`the group ${group} has ${which}`, {
    hint: `${formatCommand(options, 'list')} lists the set-aside jobs${other}`,
  });
}

/** `das job set-aside list [GROUP]`: prints the set-aside jobs, with the first line of their errors. */
export async function printSetAsideJobs(
  context: Context<GroupOptions>,
  _: string,
  [group]: readonly string[],
): Promise<void> {
  const { options } = context;
  const list = await (await context.createClient()).call(api.listSetAsideJobs, { group, owner: options.owner });
  const [first] = list.jobs;
  if (first === undefined) return context.print(list, 'no set-aside jobs');
  const rows = list.jobs.map((entry) => [
    entry.group,
    entry.job,
    entry.isDue ? 'due' : 'set aside',
    toIsoString(entry.setAsideAt),
    toTerminalText(entry.error.split('\n', 1)[0]!),
  ]);
  await context.print(list, formatTable(['GROUP', 'JOB', 'STATE', 'SINCE', 'ERROR'], rows));
  if (list.total > rows.length) context.note(`these are the first ${rows.length} of ${list.total} jobs`);
  context.note(`after you have fixed the cause, run ${formatCommand(options, 'redeliver', first.group)}`);
}

/** `das job set-aside redeliver GROUP [JOB]`. */
export async function redeliverJobs(
  context: Context<GroupOptions>,
  group: string,
  [, job]: readonly string[],
): Promise<void> {
  const { options } = context;
  const client = await context.createClient();
  const reply = await client.call(api.redeliverSetAsideJobs, { group, job, owner: options.owner });
  if (reply.jobs === 0) throw createNotSetAsideError(options, group, job);
  await context.print(reply, `the group ${group} will get ${formatCount(reply.jobs, 'job')} again`);
}

/** `das job set-aside discard GROUP JOB`. */
export async function discardJob(
  context: Context<GroupOptions & ConfirmOptions>,
  group: string,
  [, job = '']: readonly string[],
): Promise<void> {
  const { options } = context;
  const client = await context.createClient();
  await confirmLoss(context, `the group ${group} would never handle job ${job}`);
  const reply = await client.call(api.removeSetAsideJob, { group, job, owner: options.owner });
  if (!reply.removed) throw createNotSetAsideError(options, group, job);
  await context.print(reply, `the group ${group} has discarded job ${job}; the job itself stays`);
}
