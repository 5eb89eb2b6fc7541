import { type WeakSandbox, isWeak } from '@das/contracts';
import { completesJob, isWholeResult } from '@das/store';
import type { WriteAtCommit, Query } from '../database/database.js';
import type { CommitReply, CommitTask, CommitOutcome } from './commit-task.js';
import { type FactsRow, recordSandbox, toWeakSandboxes } from '../tables/job-rows.js';
import { moveJob, countParts } from './move-job.js';

/** Ends each job that these commits complete, in the same transaction. Such a job needs no further request of the leader. */
export async function endJobs(
  query: Query,
  writeAtCommit: WriteAtCommit,
  accepted: readonly CommitOutcome[],
): Promise<ReadonlyMap<CommitTask | undefined, Pick<CommitReply, 'ended' | 'whole'>>> {
  const over = new Map<CommitTask, Pick<CommitReply, 'ended' | 'whole'>>();
  // Check each job once, even if the batch contains several of its commits. The check sees the changes of all these commits.
  const last = new Map(accepted.filter(({ task }) => task.request.mayEndJob).map((one) => [one.job.no, one])).values();
  const end = async ({ task, job, found }: CommitOutcome): Promise<void> => {
    const tally = await countParts(query, job);
    if (!completesJob(found.part.kind, job, tally)) return;
    moveJob(writeAtCommit, job, 'succeeded');
    over.set(task, {
      ended: true,
      ...(!found.staged && isWholeResult(found.part, job, task.request.rows) && { whole: true }),
    });
  };
  await Promise.all(Array.from(last, end));
  return over;
}

/**
 * Records which jobs ran parts in a weaker sandbox mode than `bwrap`. Updates the jobs in the order of their numbers, which prevents
 * deadlocks.
 */
export function recordSandboxes(writeAtCommit: WriteAtCommit, accepted: readonly CommitOutcome[]): void {
  const news = new Map<string, { readonly job: FactsRow; readonly layer: WeakSandbox }>();
  for (const { job, task } of accepted) {
    const layer = task.request.sandbox;
    if (isWeak(layer) && !toWeakSandboxes(job).includes(layer)) news.set(`${job.no} ${layer}`, { job, layer });
  }
  for (const { job, layer } of [...news.values()].sort((a, b) => a.job.no - b.job.no))
    recordSandbox(writeAtCommit, job, layer);
}
