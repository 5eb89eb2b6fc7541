import { type CommittedAttempt, type Failure, countTolerated, getOpenInput } from '@das/contracts';
import type { TrackedJob } from './tracker/tracked-job.js';
import { failFastThreshold } from './tracker/job-results.js';

/*
 * Decides what happens to a job whose items failed. Normally, all items run. After that, the option `tolerate` decides whether the job
 * succeeds.
 */

/** The failure of a job that fails because of its items. */
export interface ItemFailure {
  readonly failure: Failure;
  /** If true, the store must first check that no item has succeeded. This leader possibly does not know about a success. */
  readonly unlessDone?: boolean;
}

/** Returns the failure of the job if the job must fail now because of failed items. */
export function findItemFailure(job: TrackedJob): ItemFailure | undefined {
  const failed = job.results.failed;
  if (shouldFailFast(job, failed)) {
    const hint = `the first ${failed} items failed and none succeeded, so the job ended early`;
    return { failure: describeFailure(job, failed, hint), unlessDone: true };
  }
  if (!(exceedsTolerance(job) || isHalted(job)) || !hasStopped(job)) return undefined;
  if (job.results.halting !== undefined) return { failure: job.results.halting };
  const allowed = countAllowed(job);
  const tolerated = allowed === 0 || failed <= allowed ? '' : `, but --tolerate permits only ${allowed}`;
  return { failure: describeFailure(job, failed, `${failed} items failed${tolerated}; this is the first`) };
}

/** Time in which the report of a commit normally arrives (ms). */
const reportMs = 500;

/** Pauses a job until the report of a success that the store already has. Returns false if the job has already paused in vain. */
export function awaitSuccess(job: TrackedJob, now: number): boolean {
  if (job.storeErrors.hasAny) return false;
  if (shouldFailFast(job, job.results.failed)) job.storeErrors.pauseUntil(now + reportMs);
  return true;
}

/** Returns whether no further part of the job may start, because too many items failed, or because their files cannot return. */
export function isHalted(job: TrackedJob): boolean {
  const { spec, sealed, items } = job.record;
  if (job.results.halting !== undefined) return true;
  if (spec.options.halt === undefined) return false;
  const [, limit] = spec.options.halt.split('=');
  const failed = job.results.failed - job.results.inDoubt;
  if (limit === undefined) return failed > countAllowed(job);
  if (!limit.endsWith('%')) return failed >= Number(limit);
  return sealed && failed >= Math.max(1, (Number.parseFloat(limit) * items) / 100);
}

/**
 * Returns whether a job with too many failed items can end now. With `halt: now`, it ends immediately. With `halt: soon`, it ends when no
 * `map` part runs. Otherwise, all items run first.
 */
function hasStopped(job: TrackedJob): boolean {
  const { record, parts } = job;
  if (!isHalted(job)) return record.sealed && record.cut >= record.items && parts.size === 0;
  if (record.spec.options.halt?.startsWith('now') === true) return true;
  for (const { kind, live } of parts.values()) if (kind === 'map' && live.size > 0) return false;
  return true;
}

const exceedsTolerance = (job: TrackedJob): boolean => job.results.failed > countAllowed(job);

/** Returns how many items may fail. If `tolerate` is a share of the items, failures are unlimited until the number of items is final. */
function countAllowed({ record }: TrackedJob): number {
  const { tolerate } = record.spec.options;
  const isKnown = record.sealed || typeof tolerate === 'number';
  return isKnown ? countTolerated(tolerate, record.items) : Number.POSITIVE_INFINITY;
}

/**
 * Returns whether only retries may start. This is the case if many items failed and none has succeeded yet. The retries then show whether
 * the script works at all. Otherwise, a wrong script would run many more items before the job ends.
 */
export const mustRetryFirst = (job: TrackedJob): boolean =>
  job.parts.retrying > 0 && shouldFailFast(job, job.results.failed + job.parts.retrying);

function shouldFailFast({ results, record }: TrackedJob, failed: number): boolean {
  if (record.spec.command !== undefined && results.notRun < failFastThreshold) return false;
  // One bad item can fail its whole batch, so the threshold counts calls.
  const threshold = failFastThreshold * (record.spec.options.batchSize ?? 1);
  if (failed - results.inDoubt < threshold || results.committed > (record.kept ?? 0)) return false;
  // The items of an open job are separate calls, so the first ones say nothing about the next. The same holds for the jobs that
  // share workers: an application submits them with tried code, and a file that begins with bad rows must not lose its good rows.
  if (getOpenInput(record.spec) !== undefined || record.spec.options.shareWorkers === true) return false;
  const { tolerate } = record.spec.options;
  return typeof tolerate === 'number' ? !record.sealed || tolerate < record.items : Number.parseFloat(tolerate) < 100;
}

/** Maximum length of a hint according to the contracts (characters). */
const hintCharsMax = 1_000;

/** Returns the failure of the job: the failure of its first failed item, with a hint if more items failed. */
function describeFailure({ results }: TrackedJob, failed: number, hint: string): Failure {
  const first = results.firstFailure ?? { code: 'ITEM_FAILED', message: `${failed} items failed` };
  if (failed === 1) return first;
  const separator = /^\p{Lu}/u.test(first.hint ?? '') ? '. ' : '; ';
  return { ...first, hint: [hint, first.hint].filter(Boolean).join(separator).slice(0, hintCharsMax) };
}

/** Names the sender of a report in its failures. Clients show that name as the author of the texts, so the sender must not choose it. */
export function addSender(report: CommittedAttempt): CommittedAttempt {
  const { node, failed, fatal } = report;
  return { ...report, failed: failed.map((failure) => ({ ...failure, node })), fatal: fatal && { ...fatal, node } };
}
