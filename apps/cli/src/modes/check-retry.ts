import { type ClusterClient, ProblemError } from '@das/client';
import { type JobView, api, isJobEnded } from '@das/contracts';
import type { ProofFolder } from '@das/workspace';
import { UsageError } from '../core/parse.js';

/** Returns undefined if the job was deleted. */
const findJob = (client: ClusterClient, job: string): Promise<JobView | undefined> =>
  client.call(api.getJob, { job }).catch((thrown: unknown) => {
    if (thrown instanceof ProblemError && thrown.problem.code === 'JOB_NOT_FOUND') return undefined;
    throw thrown;
  });

const advise = ({ id, state, items }: JobView): string =>
  isJobEnded(state) && (state !== 'succeeded' || items.failed > 0)
    ? `continue it with das retry ${id}`
    : `get its result with das results ${id}`;

/** A job does not know what a later one has finished. @throws UsageError if another job has continued this one. */
export async function checkRetry(client: ClusterClient, proofs: ProofFolder, job: string): Promise<void> {
  for (const note of await proofs.readNotes()) {
    const later = note.continues === job && note.job !== undefined ? await findJob(client, note.job) : undefined;
    if (later === undefined) continue;
    throw new UsageError(`job ${later.id} has continued job ${job}, so this retry would repeat its items`, {
      hint: `${advise(later)}, or add --all to run all items again`,
    });
  }
}
