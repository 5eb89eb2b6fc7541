import { type ClusterClient, followJob, readPastEvents, splitLines } from '@das/api-client';
import { type JobChanges, type JobEvent, type JobView, api, describeWaiting, isJobEnded } from '@das/contracts';
import { formatDuration, formatCount, formatNumber, parseInteger } from '@das/kernel';
import { ManifestFolder } from '@das/local-workspaces';
import { listInterrupted } from '@das/workspace-client';
import { withJobHint } from '../client/cli-client.js';
import { readWholeLines } from '../client/read-whole-lines.js';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context, GlobalOptions } from '../context.js';
import { formatChangeable, parseChanges } from '../core/changes.js';
import { formatTable } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import { countOtherSlots } from '../core/status/job-lines.js';
import { continueOpenJob } from '../modes/serving/background.js';
import { hasOwnSubmitter, listAllCauses, listNodesHere } from '../output/node-statistics.js';
import { copyCommandOutput } from '../output/command-output.js';
import { formatEvent, parseLogLine, readRepeatNotes } from '../output/event.js';
import { formatJob, hasItems, shortenDigest } from '../output/job.js';
import { formatReport, formatRunningItems } from '../output/job-details.js';
import { type ConfirmOptions, confirmLoss } from './confirm-loss.js';

export interface JobsOptions extends GlobalOptions {
  readonly state?: string;
  readonly last?: string;
  readonly owner?: string;
  readonly tenant?: string;
  readonly all?: boolean;
}
export interface FollowOptions extends GlobalOptions {
  readonly follow?: boolean;
}

/** `das jobs` waits this long for the load of the nodes (ms). */
const otherJobsMs = 2_000;
const columns = ['JOB', 'NAME', 'CODE', 'STATE', 'ITEMS', 'FAILED', 'CREATED', 'TOOK'];

/** `das jobs`: lists jobs, newest first. */
export async function printJobs(context: Context<JobsOptions>): Promise<void> {
  const { state, tenant, last = '20', all, owner = all ? '*' : undefined } = context.options;
  const client = await context.createClient();
  // The node validates the state.
  const list = await client.call(api.listJobs, {
    state: state as JobView['state'],
    owner,
    tenant,
    limit: parseInteger(last, '--last', 1),
  });
  const isAnyWaiting = list.jobs.some(({ waiting }) => waiting !== undefined);
  const hasTenants = list.jobs.some((job) => job.tenant !== undefined);
  const rows = list.jobs.map((job) => [
    job.id,
    job.name,
    job.code === undefined ? '' : shortenDigest(job.code.digest),
    job.state,
    hasItems(job) ? `${formatNumber(job.items.committed)}/${formatNumber(job.items.total)}` : 'one step',
    job.items.failed,
    job.createdAt,
    job.wallMs === undefined ? '' : formatDuration(job.wallMs),
    ...(owner === undefined ? [] : [job.owner ?? '']),
    ...(hasTenants ? [job.tenant ?? ''] : []),
    ...(isAnyWaiting ? [job.waiting ? describeWaiting(job.waiting) : ''] : []),
  ]);
  const added = [
    ...(owner === undefined ? [] : ['OWNER']),
    ...(hasTenants ? ['TENANT'] : []),
    ...(isAnyWaiting ? ['WAITING'] : []),
  ];
  const print = () =>
    context.print(list, list.jobs.length === 0 ? 'no jobs' : formatTable([...columns, ...added], rows));
  if ((owner ?? state ?? tenant) !== undefined || list.next !== undefined) return print();
  await context.printEither({ text: () => print().then(() => noteOtherJobs(context, client, list.jobs)), json: print });
}

/** Without this note, a busy cluster would seem idle. `own` contains all jobs of the user. */
async function noteOtherJobs({ note }: Context, client: ClusterClient, own: readonly JobView[]): Promise<void> {
  const { nodes } = await client
    .call(api.listNodes, {}, { signal: AbortSignal.timeout(otherJobsMs) })
    .catch(() => ({ nodes: [] }));
  const slots = countOtherSlots(nodes, own);
  if (slots > 0)
    note(`jobs of other users run in ${formatCount(slots, 'slot')}; operators list them with \`das jobs --all\``);
}

/** `das job ID`: prints a job. With `--report`, prints how the job used the slots. */
export async function printJob(
  context: Context<GlobalOptions & { readonly report?: boolean }>,
  id: string,
): Promise<void> {
  if (context.options.report === true) {
    const report = await (await context.createClient()).call(api.getReport, { job: id });
    return context.print(report, formatReport(report));
  }
  const client = await context.createClient();
  const found = await client.call(api.getJob, { job: id });
  const repeats = await readRepeatNotes(client, found);
  const causeNotes = listAllCauses(context.io, found);
  const view = {
    ...found,
    ...(repeats.length > 0 && { repeats }),
    ...(causeNotes.length > 0 && { causeNotes }),
    ...(await readLocalFacts(found, context.io)),
  };
  const list = view.running && (await client.call(api.listRunning, { job: view.id }));
  const running = list !== undefined && list.items.length > 0 ? list : undefined;
  const value = running ? { ...view, running: running.items } : view;
  const printText = async (): Promise<void> => {
    const isCommand = (view.command ?? view.outputFormat) !== undefined;
    const submission = isCommand ? await client.call(api.getSubmission, { job: view.id }) : undefined;
    const text = formatJob(
      running ? { ...view, running: [] } : view,
      submission,
      hasOwnSubmitter(view.nodeStatistics, await listNodesHere(context, client)),
    );
    await context.print(value, running ? `${text}\n\n${formatRunningItems(running)}` : text);
  };
  await context.printEither({ text: printText, json: () => context.print(value, '') });
}

/** Returns the interrupted items, and the other folders that each remote node has read. Only the submitter's machine knows them. */
async function readLocalFacts(job: JobView, { env }: Context['io']) {
  if (job.workspace === undefined) return {};
  const manifests = new ManifestFolder(env);
  const foldersRead = manifests.getGrants(job.workspace).listReads();
  const interrupted = await listInterrupted(manifests, job);
  return {
    ...(Object.keys(foldersRead).length > 0 && { foldersRead }),
    ...(interrupted.length > 0 && { interrupted }),
  };
}

/** `das job set ID NAME=VALUE…`: changes options of a job, and prints the options that the job has now. */
export async function setOptions(context: Context, id: string, all: readonly string[]): Promise<void> {
  await changeJob(context, await context.createClient(), id, parseChanges(id, all.slice(1)));
}

/** `das job pause ID`. The request is idempotent. */
export async function pauseJob(context: Context, id: string): Promise<void> {
  await changeJob(context, await context.createClient(), id, { concurrency: 0 });
}

/** `das job resume ID`: continues a job that is paused, or that waits after a reboot or `das down`. */
export async function resumeJob(context: Context, job: string): Promise<void> {
  const client = await context.createClient();
  await printChanged(context, await continueOpenJob(context, client, await client.call(api.getJob, { job })));
}

async function changeJob(context: Context, client: ClusterClient, job: string, changes: JobChanges): Promise<void> {
  await printChanged(context, await client.call(api.setJobOptions, { job, ...changes }));
}

async function printChanged(context: Context, view: JobView): Promise<void> {
  const pause = view.waiting?.code === 'paused' ? `\n${view.waiting.text} Its running work still finishes.` : '';
  await context.print(view, `job ${view.id}: ${formatChangeable(view) ?? view.state}${pause}`);
}

/** `das cancel ID`: cancels a job. The request is idempotent. */
export async function cancel(context: Context, id: string): Promise<void> {
  const client = await context.createClient();
  let view = await client.call(api.cancelJob, { job: id });
  if (view.state !== 'cancelled') context.note(`job ${view.id} ends as soon as its finished items are stored`);
  while (view.state !== 'cancelled') view = await client.call(api.cancelJob, { job: view.id });
  await context.print(view, `job ${view.id} is ${view.state}`);
}

/** `das job delete ID`: deletes an ended job with its results and files. */
export async function deleteJob(context: Context<ConfirmOptions>, id: string): Promise<void> {
  const client = await context.createClient();
  const { name, owner, state, items, outputFiles } = await client.call(api.getJob, { job: id });
  if (!isJobEnded(state))
    throw new UsageError(`job ${id} has not ended`, { hint: `wait for its end, or run das cancel ${id} first` });
  const job = `job ${id} (${name}${owner === undefined ? '' : ` of ${owner}`})`;
  const results = `the results of ${formatCount(items.committed, 'item')}${outputFiles ? ' and their files' : ''}`;
  await confirmLoss(context, `this would delete ${job} with its logs and ${results}`);
  const reply = await client.call(api.deleteJob, { job: id });
  await context.print(reply, `job ${id} is deleted; its space is freed within two minutes`);
}

/**
 * `das logs [-f] ID`: prints the output of the script. With `--json`, each line is an object. The output of a command that runs once is
 * copied unchanged to standard output and standard error.
 */
export async function printLogs(context: Context<FollowOptions>, id: string): Promise<void> {
  const client = await context.createClient();
  const [view] = await Promise.all([client.call(api.getJob, { job: id }), client.learn()]);
  await withWaitNotes({ client, job: view }, copyLogs(context, client, view));
}

async function copyLogs(context: Context<FollowOptions>, client: ClusterClient, view: JobView): Promise<void> {
  const { io, options } = context;
  if (view.command !== undefined)
    return copyCommandOutput(client, view.id, { follow: options.follow === true }, io.write);
  const text = readWholeLines(client, api.getLogs, { job: view.id, follow: options.follow });
  const printLines = async (): Promise<void> => {
    for await (const line of splitLines(text)) await context.print(parseLogLine(line), line);
  };
  const copyText = async (): Promise<void> => {
    let isEmpty = true;
    for await (const bytes of text) {
      isEmpty = false;
      await io.out(bytes);
    }
    if (isEmpty) context.note(`the script of job ${view.id} has printed nothing`);
  };
  await context.printEither({ text: copyText, json: printLines });
}

/** `das job events [-f] ID`: prints each event as a line, or as JSON with `--json`. Without `-f`, prints past events only. */
export async function printEvents(context: Context<FollowOptions>, id: string): Promise<void> {
  const { options } = context;
  const client = await context.createClient();
  const view = await client.call(api.getJob, { job: id });
  await client.learn();
  const unread = new AbortController();
  let written = Promise.resolve();
  const printEvent = (event: JobEvent): void => {
    written = written.then(() => context.print(event, formatEvent(event)));
    written.catch((thrown: unknown) => unread.abort(thrown));
  };
  const read = options.follow === true || isJobEnded(view.state) ? followJob : readPastEvents;
  const reading = read(client, view.id, printEvent, unread.signal);
  await withJobHint(view.id, withWaitNotes<unknown>({ client, job: view }, reading));
  await written;
}
