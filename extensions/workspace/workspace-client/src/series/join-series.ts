/* Adds a new job to its series, and lists the earlier jobs for the cluster (ADR 26). */
import { type Series, type SeriesJob, isOutdated, jobIdSchema } from '@das/contracts';
import {
  type WorkspaceManifest,
  type SeriesPosition,
  selectHistoryJobs,
  selectConflictingJobs,
  toWorkspaceId,
} from '@das/local-workspaces';
import pMap from 'p-map';
import { formatCount, formatNumber } from '@das/kernel';
import type { JoblogStart } from './log-stamp.js';
import { findJob } from './abandoned-jobs.js';
import { type CheckContext, type SeriesDraft, EnvironmentCheck } from './environment-check.js';
import { describeChangedInputs, listInterrupted, sendLeftovers } from './leftovers.js';
import {
  type KnownLog,
  countLostJobs,
  countsByValue,
  compareJoblogWithIndex,
  sendRemovedRuns,
} from './joblog-index.js';
import { type FoundMember, type MemberContext, SeriesMembers } from './members.js';
import { type OtherSeries, addLaterJobs, joinOtherSeries } from './other-series.js';

const uploadsAtOnce = 4;

interface JoinContext extends MemberContext, CheckContext {
  /** `das retry --in-doubt`. */
  readonly acceptsDoubts: boolean;
}

/** The place of the job, and the fields of its submission. */
export interface Joined {
  readonly place: SeriesPosition;
  readonly fields: { readonly series?: Series; readonly resume?: true | undefined };
}

/** `resubmitted` is the workspace of the job that a resubmission continues. @throws UsageError, file system errors, and the errors of requests. */
export async function joinSeries(
  context: JoinContext,
  manifest: WorkspaceManifest,
  given: SeriesPosition,
  draft: SeriesDraft,
  resubmitted?: string,
): Promise<Joined> {
  const { number, earlier } = await context.manifests.getSeries(given.key).add(toWorkspaceId(manifest.key));
  const others = await joinOtherSeries(context.manifests, manifest, given);
  const members = new SeriesMembers(context, given.key, earlier);
  const place = { ...given, number, others: others.places };
  const { spec } = draft;
  const joblog = await compareJoblogWithIndex(context.manifests, given, draft.joblog);
  const check = new EnvironmentCheck(context, manifest, draft);
  if (resubmitted !== undefined) await check.checkJob(draft.retryOf!, resubmitted);
  if (resubmitted !== undefined && spec['items'] !== 'all') {
    const memory = await readResubmissionMemory(members, resubmitted, others);
    const own = memory.find(({ workspace }) => workspace === resubmitted);
    if (own !== undefined)
      await check.checkModules(own, async () => (await findJob(context, own.job))?.items.committed !== 0);
    const jobs = await check.markJobs(await describeJobs(context, memory), memory);
    return { place, fields: { series: { jobs: await applyInDoubtFlag(context, manifest, jobs, draft.retryOf!) } } };
  }
  const isResumed = spec['resume'] === true || joblog?.isResumed === true;
  const found = isResumed ? await members.readAll() : await members.readCurrent();
  const isNewLog = resubmitted === undefined && joblog !== undefined && isNew(joblog, found);
  if (isResumed) await check.checkSameText(others.withSameText, found.length === 0 && joblog === undefined);
  if (isResumed && !isNewLog) return resume(context, check, place, found, joblog);
  if (isResumed) context.note('the joblog is missing or empty, so all items run');
  if (resubmitted === undefined) await noteUnfinished(context, found[0]);
  const jobs = selectConflictingJobs(found).map((member) => toConflictingJob(member, draft));
  return { place: { ...place, isFirst: isNewLog }, fields: jobs.length === 0 ? {} : { series: { jobs } } };
}

async function applyInDoubtFlag(
  context: JoinContext,
  manifest: WorkspaceManifest,
  earlier: SeriesJob[],
  resubmitted: string,
): Promise<SeriesJob[]> {
  if (!context.acceptsDoubts) return earlier;
  const { acceptInDoubtItems } = await import('./in-doubt-items.js');
  const jobs = await acceptInDoubtItems({ ...context, manifest, earlier }, resubmitted);
  if (!jobs.some(({ acceptedDoubts = [] }) => acceptedDoubts.length > 0))
    context.note(
      `--in-doubt has no effect, because job ${resubmitted} has reported no item whose files have only changed`,
    );
  return jobs;
}

/** A crash can leave an empty log. But if the newest job has left lines, the person has removed them. */
const isNew = ({ stamp }: JoblogStart, [newest]: readonly FoundMember[]): boolean =>
  stamp === undefined || (stamp.bytes === 0 && (newest === undefined || (newest.log?.bytes ?? 0) > 0));

/** A job can feed the next one of its series through a pipe. It has then succeeded before that input ends. */
function toConflictingJob({ job, isOpen, localRecord }: FoundMember, { close }: SeriesDraft): SeriesJob {
  const mayFeedPipe = close !== undefined && (isOpen || localRecord?.ending?.isComplete === true);
  return { job: jobIdSchema.parse(job), isOpen: !mayFeedPipe };
}

async function resume(
  context: JoinContext,
  check: EnvironmentCheck,
  place: SeriesPosition,
  found: readonly FoundMember[],
  joblog?: KnownLog,
): Promise<Joined> {
  const history = selectHistoryJobs(found);
  const memory = joblog === undefined ? selectSameCode(context, check, history) : history;
  const keepsFailed = joblog?.keepsFailed;
  if (memory[0]?.workspace !== undefined) await check.checkJob(memory[0].job, memory[0].workspace);
  if (joblog === undefined || countsByValue(joblog, memory)) {
    const jobs = await check.markJobs(await describeJobs(context, memory, joblog), memory);
    const series = { jobs, keepsFailed, removedRuns: joblog && (await sendRemovedRuns(context, joblog)) };
    return { place: { ...place, continuesLog: joblog !== undefined }, fields: { resume: true, series } };
  }
  const logged = joblog.readNumbers();
  if (!context.acceptsChanges) await joblog.checkNumbers();
  context.note('the joblog comes from another folder or program, so its items are skipped by their numbers');
  const jobs = await describeJobs(
    context,
    found.filter(({ isOpen }) => isOpen),
  );
  return {
    place: { ...place, isFirst: true },
    fields: { resume: true, series: { jobs, keepsFailed, logged } },
  };
}

/** An edit of a module counts like one of its script, which begins another series. An open job still must share no item. */
function selectSameCode(context: JoinContext, check: EnvironmentCheck, members: readonly FoundMember[]): FoundMember[] {
  const same = members.filter((member) => member.isOpen || check.listEdits(member).length === 0);
  const [newest] = members;
  if (newest !== undefined && newest !== same[0])
    context.note(`${check.listEdits(newest)[0]} has changed since job ${newest.job}, so its results are not kept`);
  return same;
}

/** The resubmitted job is missing in the series if Python has submitted it, or if its log has begun again. */
async function readResubmissionMemory(
  members: SeriesMembers,
  resubmitted: string,
  others: OtherSeries,
): Promise<FoundMember[]> {
  const memory = selectHistoryJobs(await members.readAll());
  const own = memory.some(({ workspace }) => workspace === resubmitted) ? undefined : await members.read(resubmitted);
  return addLaterJobs(own ? [...memory, own] : memory, resubmitted, others.ofNewCommand, members);
}

/** `joblog` learns about the jobs whose lines it may lack. */
async function describeJobs(
  context: MemberContext,
  members: readonly FoundMember[],
  joblog?: JoblogStart,
): Promise<SeriesJob[]> {
  const results = new Map<string, readonly string[]>();
  const describe = async ({ job, isOpen, workspace, localRecord }: FoundMember): Promise<SeriesJob> => {
    const id = jobIdSchema.parse(job);
    if (isOpen || workspace === undefined || localRecord === undefined) return { job: id, ...(isOpen && { isOpen }) };
    const { lines, ...fields } = await sendLeftovers(context, workspace, localRecord);
    // A glob no longer finds an input that is missing, so the new job may lack these items.
    if (
      job === members[0]?.job &&
      fields.inDoubt !== undefined &&
      (fields.interrupted ?? fields.unflushed) !== undefined
    )
      context.note(`in job ${job}, ${await describeChangedInputs(context.manifests, workspace, fields.inDoubt)}`);
    if (joblog !== undefined) results.set(job, lines);
    return { job: id, ...fields };
  };
  const jobs = await pMap(members, describe, { concurrency: uploadsAtOnce });
  for (const { job, unflushed } of jobs.slice(0, countLostJobs(members, joblog?.stamp)).reverse())
    if (results.has(job) && (await findJob(context, job)) !== undefined)
      joblog?.addLostJob(job, results.get(job)!, unflushed);
  return jobs;
}

/** The person may have forgotten `--resume`, and can still press Ctrl-C. */
async function noteUnfinished(context: MemberContext, newest: FoundMember | undefined): Promise<void> {
  if (
    newest?.localRecord === undefined ||
    newest.isOpen ||
    newest.hasJustRun ||
    newest.localRecord.ending?.isComplete === true
  )
    return;
  const view = await findJob(context, newest.job);
  if (view === undefined || isOutdated(view) || view.items.committed === view.items.total) return;
  const { committed, total } = view.items;
  const interrupted = await listInterrupted(context.manifests, view);
  if (committed + interrupted.length === 0) return;
  const done = `${formatNumber(committed)} of ${formatCount(total, 'item')} done`;
  context.note(`job ${view.id} of this command is unfinished, with ${done}. Without --resume, all given items run`);
  for (const message of interrupted) context.note(`in that job, ${message}`);
}
