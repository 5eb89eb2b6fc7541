import { type ClusterClient, ProblemError } from '@das/api-client';
import { api, isJobEnded } from '@das/contracts';
import { succeeds } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { type JobNote, type ProofFolder, tidyProofs } from '@das/workspace';

/** Time for which the proofs of other jobs may delay the end of a command (ms). */
const tidyMs = 2_000;
/** Interval at which a process in the background looks for such jobs (ms). */
export const tidyEveryMs = 5_000;

/**
 * Erases the variables of the jobs that have ended without their client. `except` is the workspace of the caller's own job.
 * @throws file system errors, and the errors of requests.
 */
export function tidyJobs(
  client: ClusterClient,
  proofs: ProofFolder,
  { cluster, user }: Pick<JobNote, 'cluster' | 'user'>,
  except?: string,
): Promise<void> {
  const signal = AbortSignal.timeout(tidyMs);
  const findState = (job: string) =>
    client.call(api.getJob, { job }, { signal }).then(
      ({ state }) => (isJobEnded(state) ? 'ended' : 'open'),
      (thrown: unknown) => {
        if (thrown instanceof ProblemError && thrown.problem.code === 'JOB_NOT_FOUND') return 'deleted' as const;
        throw thrown;
      },
    );
  return tidyProofs(proofs, { cluster, user, findState }, client.clock.now(), except);
}

/** Like {@link tidyJobs}, for a caller without a proof of its own. It sends no request unless a proof has variables. */
export async function tidyOpenJobs(client: ClusterClient, proofs: ProofFolder): Promise<void> {
  if ((await proofs.list('open')).length === 0) return;
  await tidyJobs(client, proofs, await client.call(api.getJobDefaults, {}, { signal: AbortSignal.timeout(tidyMs) }));
}

/**
 * Erases the variables of each job soon after its end, also if the job is detached or its client was killed. Resolves after the signal and
 * a last check. Never throws, because the next check continues the work.
 */
export async function keepJobsTidy(client: ClusterClient, proofs: ProofFolder, stop: AbortSignal): Promise<void> {
  while (!stop.aborted) {
    await sleep(client.clock, tidyEveryMs, stop);
    await succeeds(tidyOpenJobs(client, proofs));
  }
}
