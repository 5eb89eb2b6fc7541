import { isDeepStrictEqual } from 'node:util';
import {
  type Functions,
  type JobSpec,
  type ResubmissionRequest,
  type Submission,
  Fault,
  createOutdatedFailure,
  extensionFields,
  getOwner,
  isJobEnded,
  isOutdated,
  hasTrait,
  createFieldFault,
  listQuotas,
} from '@das/contracts';
import { toIsoString } from '@das/kernel';
import type { JobWithCounts } from '@das/store-client';

type Resubmission = NonNullable<JobSpec['retry']>;

/** The ended job whose items a new job runs. */
export interface EarlierJob extends JobWithCounts {
  readonly items: Resubmission['items'];
}

/** The fields of a resubmission as the client sent them, without the defaults of the schema. */
export type Changes = Omit<Partial<ResubmissionRequest>, 'items' | 'command'> & {
  readonly command?: Partial<ResubmissionRequest['command']>;
};

/** Returns the submission of a job with the changes of a resubmission. `hasArchive`: the request contains new code as an archive. */
export function mergeChanges(old: Submission, changes: Changes, hasArchive: boolean): object {
  const isNewCode = changes.code !== undefined || hasArchive;
  const code = isNewCode
    ? replaceCode(old, changes, hasArchive)
    : { command: merge(keepCommand(old), changes.command) };
  return {
    ...old,
    // The delay of the earlier job does not begin again. See `keepStartTime`.
    delayMs: undefined,
    startAt: undefined,
    ...changes,
    params: merge(old.params, changes.params),
    env: merge(old.env, changes.env),
    limits: merge(old.limits, changes.limits),
    perTenant: merge(old.perTenant, changes.perTenant),
    ...code,
  };
}

const merge = (old: object | undefined, changes: object | undefined): object | undefined =>
  old === undefined ? changes : { ...old, ...changes };

/** The fields that served one client are not kept. Skipped items have a result, so they run only with all others. */
function keepCommand({ command }: Pick<Changes, 'command'>): object | undefined {
  const { live: _, skip: __, timed: ___, ...kept } = command ?? {};
  return command && kept;
}

/** A new command keeps the options and the included files of the old one. A new program also keeps the arguments of the old program. */
function replaceCode(old: Submission, { code, command }: Changes, hasArchive: boolean): object {
  if (old.command === undefined || !hasTrait(code?.language, 'runsCommand')) return { code, command };
  const run = command?.run ?? (old.command.run === 'file' ? 'file' : 'shell');
  const words = run === old.command.run ? old.command.words : [];
  return {
    code: { bundle: hasArchive ? undefined : old.code?.bundle, ...code },
    command: { ...keepCommand(old), run, words, ...command },
  };
}

/** Returns whether the changes ask for something that this submission does not have. The fields that serve one client are no changes. */
export function hasChanges(
  submission: Submission,
  { origin: _, unattended: __, command, ...changes }: Changes,
): boolean {
  const asked = Object.entries({ ...changes, command: keepCommand({ command }) });
  return asked.some(([name, value]) => !(name in extensionFields) && differs(value, Reflect.get(submission, name)));
}

function differs(asked: unknown, given: unknown): boolean {
  if (typeof asked !== 'object' || asked === null || Array.isArray(asked))
    return asked !== undefined && !isDeepStrictEqual(asked, given);
  return Object.entries(asked).some(([name, value]) => differs(value, Reflect.get(Object(given), name)));
}

/** Gives a resubmission the start time of the earlier job, unless that time has passed or the resubmission has its own. */
export function keepStartTime(options: JobSpec['options'], { record }: EarlierJob): JobSpec['options'] {
  const isKept = record.startsInMs !== undefined && (options.delayMs ?? options.startAt) === undefined;
  return isKept ? { ...options, startAt: toIsoString(record.startAt!) } : options;
}

const formatAllHint = (job: string): string => `to run all items again, use das retry ${job} --all`;

/** @throws Fault JOB_OUTDATED if the items without a result may have finished after a backup. */
export function checkUpToDate(record: JobWithCounts['record']): void {
  if (!isOutdated(record)) return;
  const { code, message, hint } = createOutdatedFailure(record.spec.job);
  throw new Fault(code, message, { hint });
}

/** @throws Fault JOB_OUTDATED, JOB_UNFINISHED or RETRY_NO_INPUT if the items of the job cannot run again. */
export function checkEarlierJob({ record, items }: EarlierJob): void {
  const { spec, state, sealed } = record;
  const { job, filename } = spec;
  if (items === 'failed') checkUpToDate(record);
  if (!isJobEnded(state))
    throw new Fault('JOB_UNFINISHED', `job ${job} is ${state}`, { hint: `wait for its end, or run das cancel ${job}` });
  if (!sealed)
    throw new Fault('RETRY_NO_INPUT', `job ${job} ended before all of its items were known`, {
      hint: `submit it again: das run ${filename}`,
    });
}

/** The fault if only a deleted retry could say which items of a job are finished. */
export const createDeletedRetryFault = (job: string): Fault =>
  new Fault('RESULTS_DELETED', `a retry of job ${job} was deleted, so it is unknown which items are finished`, {
    hint: formatAllHint(job),
  });

/** @throws Fault SCOPE_MISSING unless a caller who sees only the jobs of `visibleOwner` may have the results of the retry. */
export function checkRetryOwner(job: string, retry: JobSpec, visibleOwner: string | undefined): void {
  const owner = getOwner(retry);
  if (visibleOwner !== undefined && visibleOwner !== owner)
    throw new Fault('SCOPE_MISSING', `the user ${owner} has retried job ${job}, and you cannot see that retry`, {
      hint: `ask ${owner} for its result; ${formatAllHint(job)}`,
    });
}

export const isComplete = ({ record, counts }: JobWithCounts): boolean =>
  record.state === 'succeeded' && (counts?.failed ?? 0) === 0;

/** @throws Fault RETRY_NOTHING if a resubmission would run no item. */
export function checkHasWork(earlier: EarlierJob): void {
  const { job } = earlier.record.spec;
  if (earlier.items === 'failed' && isComplete(earlier))
    throw new Fault('RETRY_NOTHING', `all items of job ${job} have succeeded`, { hint: formatAllHint(job) });
}

/**
 * Checks that new code can run the items of the earlier job.
 * @throws Fault REQUEST_INVALID if only one of the scripts defines `map`, `reduce` or `main`, or if the new one lacks `split`.
 */
export function checkFunctions({ functions: old, retry }: JobSpec, now: Functions, filename: string): void {
  // Only a script with `split` reads the exact forms of such items (ADR 32).
  if ((old.split || retry?.isSplit === true) && !now.split)
    throw new Fault('REQUEST_INVALID', `${filename} does not define split, but the items of the job come from it`, {
      field: 'code',
      hint: 'keep split in the script, although a retry does not call it',
    });
  for (const name of ['map', 'reduce', 'main'] as const) {
    if (old[name] === now[name]) continue;
    const [has, had] = now[name] ? ['defines', 'does not'] : ['does not define', 'does'];
    throw new Fault('REQUEST_INVALID', `${filename} ${has} ${name}, but the script of the job ${had}`, {
      field: 'code',
      expected: 'a script with the same functions map, reduce and main',
    });
  }
}

/**
 * Returns how a new job continues the earlier job.
 * @throws Fault REQUEST_INVALID if the results that the new job keeps do not fit its options.
 */
export function toResubmission(
  { record: { spec: old }, counts, items }: EarlierJob,
  spec: JobSpec,
  hasSameVariables: boolean,
): Resubmission {
  if (spec.options.sample !== undefined && spec.options.sample !== old.options.sample)
    throw createFieldFault('sample', 'such a job cannot use the stored items of another job', {
      hint: `send some of the items of GET /v1/jobs/${old.job}/items`,
      annotations: [{ code: 'restHint' }],
    });
  const kept = items === 'failed' ? (counts?.committed ?? 0) : 0;
  const origin = {
    of: old.job,
    items,
    ...((old.functions.split || old.retry?.isSplit) && { isSplit: true }),
    ...(!isDeepStrictEqual(listQuotas(old.options), listQuotas(spec.options)) && { setsQuotas: true }),
  };
  if (kept === 0) return origin;
  checkKeptResults(old, spec);
  const causes = (['code', 'parameters', 'variables'] as const).filter((name) =>
    name === 'variables'
      ? !hasSameVariables || !isDeepStrictEqual(old.options.surroundings, spec.options.surroundings)
      : !isDeepStrictEqual(pick[name](old), pick[name](spec)),
  );
  const before = old.retry?.mixed;
  const mixed =
    causes.length === 0 ? before : { items: kept, causes: [...new Set([...causes, ...(before?.causes ?? [])])] };
  return { ...origin, mixed };
}

/** The parts of a specification that determine the result of an item. */
const pick = {
  code: ({ code, bundle, filename, command, commandText, options }: JobSpec) => [
    [code, bundle && filename, commandText, options.venv],
    [command?.words, command?.items, command?.values],
  ],
  parameters: ({ params, exactParams, options }: JobSpec) => [
    exactParams ?? { ...params },
    options.context,
    options.callerContext,
  ],
};

function checkKeptResults(old: JobSpec, now: JobSpec): void {
  const refuse = (field: string, reason: string): never => {
    throw createFieldFault(field, reason, { hint: formatAllHint(old.job) });
  };
  const [before, after] = [old, now].map(({ command }) => command?.results ?? 'json');
  if (before !== after)
    refuse(
      'command.results',
      `the finished items of job ${old.job} have ${before} results, but the others would have ${after} results`,
    );
  // `map` writes exact forms for `gather`, and JSON otherwise. For `reduce`, it always writes exact forms (ADR 32).
  if (!old.functions.reduce && old.functions.gather !== now.functions.gather)
    throw createFieldFault(
      'code',
      `only one of the scripts defines gather, so the results of job ${old.job} do not fit`,
      {
        hint: 'to run all items with the new script, add --all',
      },
    );
  if (now.options.outputFiles === true && old.options.outputFiles !== true)
    refuse('outputFiles', `job ${old.job} kept no files, so the files of its finished items are missing`);
  if (now.options.buckets !== old.options.buckets)
    refuse('buckets', `the results of job ${old.job} are already divided into ${old.options.buckets} buckets`);
}
