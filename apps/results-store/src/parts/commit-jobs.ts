import { type WeakSandbox, isWeak } from '@das/contracts';
import { addNodeWork, completesJob, isWholeResult } from '@das/store-core';
import { removeDuplicates } from '@das/kernel';
import type { WriteAtCommit, Query } from '../database/database.service.js';
import type { CommitReply, CommitTask, AcceptedCommit } from './commit-task.js';
import { type FactsRow, recordSandbox, toWeakSandboxes } from '../jobs/job-rows.js';
import { type JobNodeWork, createWorkUpsert } from '../jobs/job-node-rows.js';
import { createCommitNumbering } from '../outputs/output-rows.js';
import { countPartsOfJobs, moveJobs } from '../jobs/move-job.js';

/** Ends each job that these commits complete, in the same transaction. Such a job needs no further request of the leader. */
export async function endJobs(
  query: Query,
  writeAtCommit: WriteAtCommit,
  accepted: readonly AcceptedCommit[],
): Promise<ReadonlyMap<CommitTask | undefined, Pick<CommitReply, 'ended' | 'whole'>>> {
  // Check each job once, even if the batch contains several of its commits. The check sees the changes of all these commits.
  const ending = accepted.filter(({ task }) => task.request.mayEndJob);
  const last = removeDuplicates(ending, ({ job }) => job.no);
  if (last.length === 0) return new Map();
  const tallies = last.every(isOnlyPart) ? [] : await countPartsOfJobs(query, listJobs(last));
  const ended = last.filter(({ found, job }, at) => completesJob(found.part.kind, job, tallies[at] ?? noOtherParts));
  if (ended.length > 0) moveJobs(writeAtCommit, listJobs(ended), 'succeeded');
  return new Map(
    ended.map(({ task, job, found }) => [
      task,
      { ended: true, ...(!found.staged && isWholeResult(found.part, job, task.request.rows) && { whole: true }) },
    ]),
  );
}

const noOtherParts = { open: 0, failed: 0, fatal: false };

/** The first part with all items has succeeded, so the job has no other part to count. That saves a round trip. */
function isOnlyPart({ job, decision: { settled, children } }: AcceptedCommit): boolean {
  const [part, other] = settled;
  const hasAllItems = part?.kind === 'map' && part.from === 0 && part.to === job.items && part.tries === 0;
  return hasAllItems && part.state === 'committed' && other === undefined && children.length === 0;
}

const listJobs = (commits: readonly AcceptedCommit[]): FactsRow[] => commits.map(({ job }) => job);

/**
 * Records which jobs ran parts in a weaker sandbox mode than `bwrap`. Updates the jobs in the order of their numbers, which prevents
 * deadlocks.
 */
export function recordSandboxes(writeAtCommit: WriteAtCommit, accepted: readonly AcceptedCommit[]): void {
  const firstUses = new Map<string, { readonly job: FactsRow; readonly layer: WeakSandbox }>();
  for (const { job, task } of accepted) {
    const layer = task.request.sandbox;
    if (isWeak(layer) && !toWeakSandboxes(job).includes(layer)) firstUses.set(`${job.no} ${layer}`, { job, layer });
  }
  for (const { job, layer } of [...firstUses.values()].sort((a, b) => a.job.no - b.job.no))
    recordSandbox(writeAtCommit, job, layer);
}

/** Adds the commits of jobs with node statistics to the sums of their nodes. */
export function recordNodeWork(writeAtCommit: WriteAtCommit, accepted: readonly AcceptedCommit[]): void {
  const sums = new Map<string, JobNodeWork>();
  for (const { job, task } of accepted) {
    const key = `${job.no} ${task.request.node}`;
    const work = addNodeWork(sums.get(key), task.request);
    if (work !== undefined) sums.set(key, { ...work, no: job.no });
  }
  if (sums.size > 0) writeAtCommit(createWorkUpsert([...sums.values()]));
}

/** The numbers of the commits in one transaction that store results of items. */
export class CommitNumbers {
  readonly #numbered: readonly AcceptedCommit[];
  readonly #later = new Map<AcceptedCommit, number>();
  #counters: Promise<{ job_no: number; last_no: number }[]> = Promise.resolve([]);

  constructor(accepted: readonly AcceptedCommit[]) {
    this.#numbered = accepted.filter(({ decision }) => decision.hasResults);
    for (const ofJob of Map.groupBy(this.#numbered, ({ job }) => job.no).values())
      ofJob.forEach((commit, at) => this.#later.set(commit, ofJob.length - 1 - at));
  }

  /** Sends the statement that takes the numbers. It does not wait for the reply, so that no round trip happens while counters are locked. */
  take(query: Query): void {
    if (this.#numbered.length === 0) return;
    this.#counters = query(createCommitNumbering(this.#numbered.map(({ job }) => job.no)));
    // The transaction fails with the same error.
    this.#counters.catch(() => undefined);
  }

  /** Returns how many numbered commits of the same job follow this one. Returns undefined if it gets no number. */
  countLater(outcome: AcceptedCommit): number | undefined {
    return this.#later.get(outcome);
  }

  /** Returns the fields for the reply of each numbered commit. Call it after the transaction has succeeded. */
  async read(): Promise<ReadonlyMap<CommitTask | undefined, Pick<CommitReply, 'commit' | 'hasOtherRows'>>> {
    const last = new Map((await this.#counters).map((row) => [row.job_no, row.last_no]));
    return new Map(
      this.#numbered.map((outcome) => {
        const { task, job, found, decision } = outcome;
        const commit = (last.get(job.no) ?? 0) - (this.countLater(outcome) ?? 0);
        return [task, { commit, hasOtherRows: found.staged || decision.errorLines.length > 0 }];
      }),
    );
  }
}
