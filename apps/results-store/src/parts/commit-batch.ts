import { type AttemptRef, Fault } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { type RepeatedCommit, decideCommit, hasEndedJob, isSameCommit, sliceRows, toOpenPart } from '@das/store-core';
import { compress } from '../database/compression.js';
import type { Database, Query, WriteAtCommit } from '../database/database.service.js';
import { empty, sql } from '../database/sql.js';
import { type FactsRow, lockJobs } from '../jobs/job-rows.js';
import { seal } from '../jobs/move-job.js';
import { createQuotaPause } from '../jobs/quota-rows.js';
import { countEndedParts } from '../metrics/increment-rows.js';
import { type NewOutput, createOutputInsert } from '../outputs/output-rows.js';
import { CommitNumbers, endJobs, recordNodeWork, recordSandboxes } from './commit-jobs.js';
import type { AcceptedCommit, CommitReply, CommitRequest, CommitTask } from './commit-task.js';
import {
  type FoundPart,
  createEndedInsert,
  createOpenDelete,
  createOpenInsert,
  createPartKey,
  findEndedParts,
  findOpenParts,
  lockPartsOfAttempts,
  toOpenPartJson,
  toEndedPartJson,
  toPartKey,
} from './part-rows.js';
import { restart } from './restart-split.js';
import { commitStaged } from './staged-output.repository.js';

/**
 * Prepares a commit.
 * @throws Fault REQUEST_INVALID if the raw bytes do not match the rows.
 */
export async function prepareCommit(request: CommitRequest, raw: Uint8Array): Promise<CommitTask> {
  return { request, data: await Promise.all(sliceRows(request.rows, raw).map(compress)) };
}

/**
 * Stores many commits in one transaction. The transaction locks the rows of the jobs first and then the rows of the parts, always in the
 * same order. Jobs are locked for key share, or for update if a commit may change the state of its job.
 * If a commit is rejected, its result is an Error. The other commits are not affected.
 */
export async function commitBatch(db: Database, tasks: readonly CommitTask[]): Promise<(CommitReply | Error)[]> {
  const stored = await db.runTransaction(async (query, writeAtCommit) => {
    const ids = [...new Set(tasks.map(({ request }) => request.attempt.job))];
    const mayChangeJobState = tasks.some(({ request }) => request.sealed !== undefined || request.mayEndJob === true);
    const attempts = tasks.map(({ request }) => request.attempt);
    const [jobs, open] = await Promise.all([
      lockJobs(query, ids, mayChangeJobState ? 'update' : 'key share'),
      lockPartsOfAttempts(query, attempts),
    ]);
    const parts = await findPartsOfAttempts(query, open, attempts, jobs);
    const accepted: AcceptedCommit[] = [];
    const replies: (CommitReply | Error)[] = [];
    for (const task of tasks) replies.push(await processCommit(query, task, jobs, parts, accepted));
    const numbers = new CommitNumbers(accepted);
    await writeCommits(query, writeAtCommit, accepted, numbers);
    const endedJobs = await endJobs(query, writeAtCommit, accepted);
    return { replies, endedJobs, numbers };
  });
  const numbers = await stored.numbers.read();
  return stored.replies.map((reply, i) =>
    reply instanceof Error ? reply : { ...reply, ...stored.endedJobs.get(tasks[i]), ...numbers.get(tasks[i]) },
  );
}

const formatPartName = (jobNo: number, generation: number, part: string): string => `${jobNo} ${generation} ${part}`;

/**
 * Finds the parts of the given attempts. `open` contains the parts that are still open, which are already locked. This function reads the
 * ended parts. The keys of the returned map are created by `formatPartName`.
 */
async function findPartsOfAttempts(
  query: Query,
  open: readonly FoundPart[],
  attempts: readonly AttemptRef[],
  jobs: ReadonlyMap<JobId, FactsRow>,
): Promise<ReadonlyMap<string, FoundPart>> {
  const parts = new Map<string, FoundPart>();
  const add = (found: FoundPart) => parts.set(formatPartName(found.jobNo, found.generation, found.part.part), found);
  for (const found of open) add(found);
  const ended = attempts.flatMap(({ job, generation, part }) => {
    const no = jobs.get(job)?.no;
    if (no === undefined || parts.has(formatPartName(no, generation, part))) return [];
    return toPartKey(no, generation, part) ?? [];
  });
  for (const found of await findEndedParts(query, ended)) add(found);
  return parts;
}

async function processCommit(
  query: Query,
  task: CommitTask,
  jobs: ReadonlyMap<JobId, FactsRow>,
  parts: ReadonlyMap<string, FoundPart>,
  accepted: AcceptedCommit[],
): Promise<CommitReply | Error> {
  const { attempt } = task.request;
  const job = jobs.get(attempt.job);
  if (!job) return new Fault('JOB_NOT_FOUND', `job ${attempt.job} does not exist`);
  const found = parts.get(formatPartName(job.no, attempt.generation, attempt.part));
  try {
    const decision = decideCommit({ job, part: found?.part, request: task.request, now: job.now });
    if (decision.outcome === 'itemsDiffer') {
      await restart(query, job, attempt, decision.reason);
      return createEmptyReply('staleAttempt');
    }
    if (decision.outcome === 'alreadyCommitted') return await repeatReply(query, task, job, decision);
    if (decision.outcome !== 'committed' || !found) return createEmptyReply(decision.outcome);
    accepted.push({ task, job, found, decision });
    return {
      outcome: 'committed',
      children: decision.children.map((child) => toOpenPart(child, job.now)),
      failed: [...decision.failed],
    };
  } catch (thrown) {
    if (thrown instanceof Fault && ['REQUEST_INVALID', 'NOT_YOUR_ATTEMPT'].includes(thrown.code)) return thrown;
    throw thrown;
  }
}

const createEmptyReply = (outcome: CommitReply['outcome']): CommitReply => ({ outcome, children: [], failed: [] });

/**
 * Returns the reply to a commit that was repeated because its first reply was lost. The reply contains the failures that the commit caused,
 * and the new parts that are still open.
 */
async function repeatReply(
  query: Query,
  { request }: CommitTask,
  job: FactsRow,
  named: RepeatedCommit,
): Promise<CommitReply> {
  const toKeys = (parts: readonly PartId[]) => parts.flatMap((part) => toPartKey(job.no, job.generation, part) ?? []);
  const children = toKeys(named.children);
  const open = children.length > 0 ? await findOpenParts(query, children) : [];
  const ended = new Map((await findEndedParts(query, toKeys(named.failed))).map(({ part }) => [part.part, part]));
  return {
    outcome: 'alreadyCommitted',
    ...(isSameCommit(named, open) && { isSame: true }),
    children: open.map(({ part }) => toOpenPart(part, job.now)),
    failed: named.failed.flatMap((part) => ended.get(part)?.failure ?? []),
    ...(hasEndedJob(request, job) && { ended: true }),
  };
}

async function writeCommits(
  query: Query,
  writeAtCommit: WriteAtCommit,
  accepted: readonly AcceptedCommit[],
  numbers: CommitNumbers,
): Promise<void> {
  if (accepted.length === 0) return;
  const gone = accepted.map(({ job, found }) => createPartKey(job, found.part));
  const collectRows = <T>(each: (accepted: AcceptedCommit) => readonly T[]): T[] => accepted.flatMap(each);
  const settled = collectRows(({ job, decision }) => decision.settled.map((part) => toEndedPartJson(job, part)));
  recordSandboxes(writeAtCommit, accepted);
  recordNodeWork(writeAtCommit, accepted);
  const pauses = collectRows(({ job, decision: { pausedUntil: until } }) => (until ? [{ no: job.no, until }] : []));
  if (pauses.length > 0) writeAtCommit(createQuotaPause(pauses));
  // The counters are the last rows that the transaction may have to wait for, which prevents deadlocks.
  numbers.take(query);
  const outputs = createOutputInsert(collectRows((one) => collectOutputs(one, numbers.countLater(one))));
  const counted = accepted.some(mayChangeMetrics) ? sql`, counted as (${countEndedParts})` : empty;
  const commitStatement = sql`with gone as (${createOpenDelete(gone)}),
    ended as (${createEndedInsert(settled)} returning job_no, kind, state, from_item, to_item) ${counted} ${outputs}`;
  writeAtCommit(commitStatement, 'changesRows');
  const children = collectRows(({ job, decision }) => decision.children.map((part) => toOpenPartJson(job, part)));
  if (children.length > 0) writeAtCommit(createOpenInsert(children));
  for (const one of accepted) {
    const { job, found, task, decision } = one;
    if (found.staged) commitStaged(writeAtCommit, job, found.part, task.request, numbers.countLater(one));
    if (decision.sealed !== undefined) await seal(query, job);
  }
}

/** The metrics count only failed items and the calls of pools, so most commits need not look up their jobs again. */
const mayChangeMetrics = ({ job, decision }: AcceptedCommit): boolean =>
  Boolean(job.openInput) || decision.settled.some(({ state }) => state === 'failed');

function collectOutputs({ task, job, decision }: AcceptedCommit, laterCommits: number | undefined): NewOutput[] {
  const own = task.request.rows.flatMap((row, i): NewOutput[] => {
    const data = task.data[i];
    return data ? [{ job, row, failed: false, data, laterCommits }] : [];
  });
  const errors = decision.errorLines.map(({ item, text }): NewOutput => {
    const data = Buffer.from(text);
    const row = { kind: 'map' as const, bucket: 0, from: item, to: item + 1, seq: 0, bytes: data.length };
    return { job, row, failed: true, data: { compressed: false, data }, laterCommits };
  });
  return [...own, ...errors];
}
