import { createHash } from 'node:crypto';
import {
  type CommandRun,
  type Failure,
  Fault,
  type JobCounts,
  type JobEvent,
  type JobRecord,
  type JobSpec,
  type JobState,
  type WeakSandbox,
  jobRecordSchema,
  weakSandboxSchema,
} from '@das/contracts';
import { type JobId, getErrorMessage } from '@das/kernel';
import { compileIfHot } from '@das/messaging';
import { type JobFacts, describeTimes, getOverdue } from '@das/store-core';
import { encodeEndedState, encodePartKind } from '../database/codes.js';
import type { Query, WriteAtCommit } from '../database/database.service.js';
import { type Sql, inline, nowMs, raw, sql } from '../database/sql.js';
import type { JobEntity } from './job.entity.js';
import { toUnreadableRecord } from './unreadable-job.js';

/** Replaces NUL and lone surrogates, which a text column cannot contain. */
export const toColumnText = (text: string): string => text.toWellFormed().replaceAll('\0', '\ufffd');

/** Returns the column `folder_digest`. A path can be too long for an index. */
export const toFolderDigest = (folder: string | undefined): string | null =>
  folder === undefined ? null : createHash('sha256').update(folder).digest('base64');

/** The columns of a job that the decision functions in `libs/jobs/store-core` need. */
export interface FactsRow
  extends
    JobFacts,
    Pick<
      JobEntity,
      'no' | 'id' | 'gathers' | 'finished_at' | 'ran_landlock' | 'ran_none' | 'input_of' | 'kept' | 'has_only_log'
    > {
  readonly touchedAt: number;
  readonly addedAt: number;
  /** Time on the clock of the database when the row was read (ms). */
  readonly now: number;
}
const factColumns = sql`no, id, state, generation, sealed, items, cut, retries, reduces, gathers,
  finished_at, ran_landlock, ran_none, input_of, kept, has_only_log, ${nowMs} as now,
  open_input as "openInput", touched_at as "touchedAt", added_at as "addedAt", retry_delay_ms as "retryDelayMs",
  start_at as "startAt"`;

export type RecordRow = FactsRow &
  Pick<JobEntity, 'spec' | 'failure' | 'command' | 'created_at' | 'name' | 'owner' | 'code' | 'rejected' | 'repeated'>;
export const recordColumns = sql`${factColumns}, spec, failure, command, created_at, name, owner, code, rejected, repeated`;

/**
 * The locks on the row of a job.
 * `key share` is for commits. It blocks only `update`.
 * `no key update` is for appending items and for dividing them into parts. Only one transaction at a time can hold it.
 * `update` is for a change of the job's state. It blocks all other locks.
 */
export type JobLock = 'key share' | 'no key update' | 'update';

/** Locks jobs in the order of their number, which prevents deadlocks. Omits jobs that do not exist. */
export async function lockJobs(query: Query, ids: readonly JobId[], lock: JobLock): Promise<Map<JobId, FactsRow>> {
  const rows = await query<FactsRow>(
    sql`select ${factColumns} from jobs where id = any(${ids}) order by no for ${raw(lock)}`,
  );
  return new Map(rows.map((row) => [row.id, row]));
}

/**
 * Locks one job.
 * @throws Fault JOB_NOT_FOUND.
 */
export async function lockJob(query: Query, id: JobId, lock: JobLock): Promise<FactsRow> {
  return requireRow(id, (await lockJobs(query, [id], lock)).get(id));
}

/**
 * Reads a job without a lock.
 * @throws Fault JOB_NOT_FOUND.
 */
export async function findJob(query: Query, id: JobId): Promise<FactsRow> {
  return requireRow(id, await findFacts(query, id));
}

/** Like {@link findJob}, but returns undefined if the job does not exist. */
export async function findFacts(query: Query, id: JobId): Promise<FactsRow | undefined> {
  const [row] = await query<FactsRow>(sql`select ${factColumns} from jobs where id = ${id}`);
  return row;
}

export async function findRecord(query: Query, id: JobId): Promise<JobRecord | undefined> {
  const [row] = await query<RecordRow>(sql`select ${recordColumns} from jobs where id = ${id}`);
  return row && toJobRecord(row);
}

/** @throws Fault JOB_NOT_FOUND if there is no row. */
export function requireRow<T>(id: JobId, row: T | undefined): T {
  if (row === undefined) throw new Fault('JOB_NOT_FOUND', `job ${id} does not exist`);
  return row;
}

/** Without this check, such a job would seem to have no results. @throws Fault RESULTS_DELETED. */
export function requireData<T extends Pick<JobEntity, 'has_only_log'>>(id: JobId, row: T): T {
  if (!row.has_only_log) return row;
  throw new Fault('RESULTS_DELETED', `the items and results of job ${id} are deleted, because it has keep: false`, {
    hint: `its program has received the results; das logs ${id} still shows the log`,
  });
}

/** Returns a placeholder if the job cannot be read. Otherwise one such job would make each reply that contains it invalid. */
export function toJobRecord(row: RecordRow): JobRecord {
  try {
    const record = decodeJob(row);
    const issue = compileIfHot(jobRecordSchema).safeParse(record).error?.issues[0];
    return issue ? toUnreadableRecord(row, `${issue.path.join('.')}: ${issue.message}`) : record;
  } catch (thrown) {
    return toUnreadableRecord(row, getErrorMessage(thrown));
  }
}

/** Up to 0.4.0, a command outside a sandbox stored two retries that only a crash could use. As ordinary retries, they would repeat errors too. */
function parseSpec(text: string): JobSpec {
  const { retriesOnlyCrashes, ...spec } = JSON.parse(text) as JobSpec & { readonly retriesOnlyCrashes?: boolean };
  return retriesOnlyCrashes === true ? { ...spec, options: { ...spec.options, retries: 0 } } : spec;
}

function decodeJob(row: RecordRow): JobRecord {
  const { state, generation, sealed, items, cut, created_at: createdAt } = row;
  const spec = parseSpec(row.spec);
  return {
    spec,
    state,
    generation,
    sealed,
    items,
    cut,
    createdAt,
    ...describeTimes(spec, { createdAt, startAt: row.startAt ?? undefined }, row.now),
    ...getOverdue(row, row.now),
    ...(row.kept > 0 && { kept: row.kept }),
    ...(row.rejected > 0 && { rejected: row.rejected }),
    ...(row.repeated && { repeated: row.repeated }),
    ...(row.failure !== null && { failure: JSON.parse(row.failure) as Failure }),
    ...(toWeakSandboxes(row).length > 0 && { sandboxes: toWeakSandboxes(row) }),
    ...(row.command !== null && 'startedAt' in row.command && { command: row.command as CommandRun }),
    ...(row.finished_at !== null && { finishedAt: row.finished_at }),
  };
}

/** Returns the sandbox modes weaker than `bwrap` in which parts of the job have run so far. */
export const toWeakSandboxes = (row: Pick<FactsRow, 'ran_landlock' | 'ran_none'>): WeakSandbox[] =>
  weakSandboxSchema.options.filter((layer) => row[`ran_${layer}`]);

/**
 * Records that a part ran in a weaker sandbox mode. This does not block other commits: they lock the row for key share, and the updated
 * column is not part of a key.
 */
export function recordSandbox(writeAtCommit: WriteAtCommit, { no }: FactsRow, layer: WeakSandbox): void {
  const column = raw(`ran_${layer}`);
  writeAtCommit(sql`update jobs set ${column} = true where no = ${no} and not ${column}`);
}

const map = inline(encodePartKind('map'));
const failed = inline(encodeEndedState('failed'));
const cancelled = inline(encodeEndedState('cancelled'));
const sumItems = (where: Sql) =>
  sql`coalesce(sum(to_item - from_item) filter (where kind = ${map} and ${where}), 0)::bigint`;
/** SQL expression for the number of failed items. Use it on rows of `parts`. */
export const failedItems = sumItems(sql`state = ${failed}`);
const selectFirstFailure = (what: Sql) =>
  sql`(select failure from parts p where p.job_no = j.no and p.generation = j.generation and ${what} order by from_item limit 1)`;

/**
 * Join that counts the open, failed and cancelled items of a job `j`. All other items that belong to parts are committed. So committed
 * parts need not be read, and the cost does not grow with the size of the job.
 */
export const sumsJoin = sql`
  cross join lateral (select count(*)::int as open, ${sumItems(sql`true`)} as open_items
    from open_parts where job_no = j.no and generation = j.generation) o
  cross join lateral (select ${failedItems} as failed, ${sumItems(sql`state = ${cancelled}`)} as cancelled
    from parts where job_no = j.no and generation = j.generation and state in (${failed}, ${cancelled})) e`;
export const sumsColumns = sql`o.open, o.open_items, e.failed, e.cancelled`;

/** Like {@link sumsJoin}, but also finds the reasons of two failures: the first fatal one, and the first one that is not fatal. */
export const countsJoin = sql`${sumsJoin}
  cross join lateral (select ${selectFirstFailure(sql`state = ${failed} and not fatal`)} as first_failure, ${selectFirstFailure(sql`fatal`)} as fatal) f`;
export const countsColumns = sql`${sumsColumns}, f.first_failure, f.fatal`;

/** Join that counts the ended parts of a job `j` that match `where`. It reads all of them, so `where` must select a small range. */
export const createEndedCountsJoin = (where: Sql): Sql => sql`
  cross join lateral (select ${sumItems(sql`state = ${inline(encodeEndedState('committed'))}`)} as committed, ${failedItems} as failed,
      ${selectFirstFailure(sql`${where} and state = ${failed} and not fatal`)} as first_failure,
      ${selectFirstFailure(sql`${where} and fatal`)} as fatal
    from parts where job_no = j.no and generation = j.generation and ${where}) e`;

export interface SumsRow {
  readonly cut: number;
  readonly open: number;
  readonly open_items: number;
  readonly failed: number;
  readonly cancelled: number;
}
export interface CountsRow extends SumsRow {
  readonly first_failure: string | null;
  readonly fatal: string | null;
}

export function toJobSums({ cut, open, open_items, failed, cancelled }: SumsRow): JobCounts {
  return { committed: cut - open_items - failed - cancelled, failed, open };
}

export const toJobCounts = (row: CountsRow): JobCounts => ({ ...toJobSums(row), ...toFailures(row) });

export function toFailures(row: Omit<CountsRow, keyof SumsRow>): Pick<JobCounts, 'firstFailure' | 'fatal'> {
  return {
    ...(row.first_failure !== null && { firstFailure: JSON.parse(row.first_failure) as Failure }),
    ...(row.fatal !== null && { fatal: JSON.parse(row.fatal) as Failure }),
  };
}

export function createStateEvent(
  job: JobId,
  at: number,
  state: JobState,
  generation: number,
  failure?: Failure,
): JobEvent {
  return { event: 'state', job, at, state, generation, ...(failure && { failure }) };
}
