/* The refusals and the notes of a series (ADR 26). */
import { type ItemResult, createReuseFault, findOutputWith } from '@das/app-job-splitter/extension';
import {
  Fault,
  type ItemOutput,
  type JobRecord,
  type JobSpec,
  hasOutput,
  identifyRun,
  isJobEnded,
  unknownItemsHint,
} from '@das/contracts';
import { formatDuration, tryOr } from '@das/kernel';

/** Maximum number of items that are compared by their numbers. The node keeps a few bytes for each. */
export const numberedItemsMax = 100_000_000;

/** The error for a job that would run an item of `rival`. */
export function createJobConflictFault({ spec: { job }, state }: JobRecord): Fault {
  if (!isJobEnded(state))
    return new Fault('JOB_UNFINISHED', `job ${job} runs the same command for some of these items, and has not ended`, {
      hint: `das retry ${job} continues it and prints its result; das cancel ${job} ends it`,
    });
  const next = state === 'succeeded' ? `das results ${job} prints its result` : `das retry ${job} finishes it`;
  return new Fault(
    'JOB_UNFINISHED',
    `job ${job} still ran the same command for some of these items when you started this one`,
    {
      hint: `${next}; or check your items, and run your line again`,
    },
  );
}

export const createDeletedFault = (spec: JobSpec, job: string): Fault =>
  createReuseFault(
    spec,
    `job ${job} has run this command, but it was deleted or lost in a restore, so its finished items are unknown`,
    unknownItemsHint,
  );

export const createDifferenceFault = (spec: JobSpec, job: string, difference: string): Fault =>
  createReuseFault(
    spec,
    `job ${job} has finished some of these items, but since then ${difference}`,
    `${spec.retry ? 'add --all' : 'omit --resume'} to run all items; --yes keeps these results`,
  );

export const createMovedFault = (spec: JobSpec, job: string, item: number): Fault =>
  createReuseFault(
    spec,
    `the position of an item matters for this command, but item ${item + 1} of job ${job} is no longer in its place`,
    spec.retry ? undefined : `give the items in their old order, or finish that job with das retry ${job}`,
  );

export const createMixedFault = (spec: JobSpec, item: number): Fault =>
  createReuseFault(
    spec,
    `another job has finished only some lines of item ${item + 1}`,
    'run your line again with --resume',
  );

/** @throws Fault REQUEST_INVALID if the results of the earlier job have another form. */
export function checkFormat(spec: JobSpec, earlier: JobSpec): void {
  const [now, before] = [spec, earlier].map(({ command }) => command?.results ?? 'json');
  if (now !== before)
    throw createReuseFault(spec, `job ${earlier.job} has ${before} results, but this one would have ${now} results`);
}

/** Returns whether the lines of an item cannot be compared, so that a changed item can repeat some of them. */
export const hasOpaqueItems = ({ command }: JobSpec): boolean =>
  command?.values?.blocks !== undefined || command?.values?.perLine === 'varies';

/** Returns the result of an item that does not run, although it has no result to keep. */
export const formatSkipped = (spec: JobSpec, output?: Partial<ItemOutput>): string =>
  hasOutput(spec) ? JSON.stringify({ stdout: '', stderr: '', ...output, skipped: true }) : 'null';

/** Returns the result that a new job keeps, or undefined if the item must run. A skipped failure keeps an exit code, so it stays a failure. */
export function toKeptResult(
  spec: JobSpec,
  { result, isFailure }: ItemResult,
  keepsFailed: boolean,
): string | undefined {
  if (isFailure !== true) return keepsFailed || !findOutputWith('skipped', spec, result)?.exitCode ? result : undefined;
  const output = tryOr(() => (JSON.parse(result) as { output?: ItemOutput }).output, undefined);
  return keepsFailed ? formatSkipped(spec, { ...output, exitCode: output?.exitCode || 1 }) : undefined;
}

/** Returns whether a result or a failure comes from one of these runs. */
export function isOfRuns(runs: ReadonlySet<string | undefined>, { result, isFailure }: ItemResult): boolean {
  if (runs.size === 0) return false;
  const value = JSON.parse(result) as (ItemOutput & { output?: ItemOutput }) | null;
  return runs.has(identifyRun((isFailure === true ? value?.output : value) ?? {}));
}

/** Says what a job has kept. `sources` are the jobs with results for it, newest first, and `now` is in ms since 1970. */
export function describeKept(kept: number, items: number, sources: readonly JobRecord[], now: number): string {
  const counts = `resumed ${kept} of ${items} ${items === 1 ? 'item' : 'items'}`;
  const oldest = sources.at(-1);
  if (oldest === undefined) return counts;
  const jobs = sources.length === 1 ? `job ${oldest.spec.job},` : `${sources.length} jobs, the oldest`;
  const age = formatDuration(Math.max(0, now - oldest.createdAt));
  return `${counts} from ${jobs} started ${age} ago`;
}
