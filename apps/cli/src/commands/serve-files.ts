import { succeeds } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { findSupervisor, readState, resolveEndpoint, resolveHome } from '@das/supervisor';
import { ProofFolder } from '@das/workspace';
import { CliClient } from '../client/cli-client.js';
import { isTrusted } from '../client/own-cluster.js';
import type { Context } from '../context.js';
import { UsageError } from '../core/parse.js';
import { findOwnProof } from '../modes/serving/background.js';
import { serveJob } from '../modes/serving/serve-job.js';
import { tidyEveryMs, tidyJobs } from '../modes/tidy.js';

/** Interval at which the service checks that it is still wanted (ms). */
const checkMs = 500;
/** Time for which the service waits for an earlier one to end (ms). */
const lockWaitMs = 2_000;

/** `das serve-files JOB WORKSPACE`: the file service of a job whose submitter has left. */
export async function serveFiles(context: Context, job: string, [, workspace = '']: readonly string[]): Promise<void> {
  const stop = new AbortController();
  const removeListener = context.io.onInterrupt(() => stop.abort());
  await serveWorkspace(context, job, workspace, stop).finally(removeListener);
}

/** Serves the files of a job. Ends with `stop`, with the job, whose variables it erases, with its proof, and with the nodes of its home. */
export async function serveWorkspace(
  context: Context,
  job: string,
  workspace: string,
  stop: AbortController,
): Promise<void> {
  const { io, options, clock, note } = context;
  const proofs = new ProofFolder(io.env);
  const proof = await findOwnProof(proofs, job, workspace);
  if (proof === undefined)
    throw new UsageError(`job ${job} has ended, or was not submitted from this machine and account`, {});
  const endpoint = await resolveEndpoint(options, io);
  const home = endpoint.home && resolveHome(options, io);
  const isWanted = async (): Promise<boolean> =>
    (await proofs.readProof(workspace)) !== undefined && (home === undefined || isRunning(home));
  const check = async () => (await isWanted().catch(() => false)) || stop.abort();
  const cancelChecks = clock.callEvery(checkMs, () => void check());
  // The caller reports outages itself, so this client has no notes.
  const client = new CliClient(endpoint, clock);
  try {
    await client.learn(stop.signal);
    const served = { client, job, proof, proofs, note, isTrusted: await isTrusted(context, client, proof.cluster) };
    if (!(await serveJob(served, stop.signal, lockWaitMs))) return;
    // The service stops before the job if the token lacks the scopes for a copy.
    while (!stop.signal.aborted) {
      await succeeds(tidyJobs(client, proofs, proof));
      if (await isWanted()) await sleep(clock, tidyEveryMs, stop.signal);
      else stop.abort();
    }
  } finally {
    cancelChecks();
  }
}

const isRunning = async (home: string): Promise<boolean> =>
  (await findSupervisor(home)) !== undefined && (await readState(home))?.state !== 'stopping';
