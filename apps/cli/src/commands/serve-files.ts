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

/**
 * `das serve-files JOB WORKSPACE`: the file service of a job whose submitter has left, or is a Python program. Ends with the job, whose
 * variables it erases, with its proof, and with the nodes of the home that it uses.
 */
export async function serveFiles(context: Context, job: string, [, workspace = '']: readonly string[]): Promise<void> {
  const { io, options, clock, note } = context;
  const proofs = new ProofFolder(io.env);
  const proof = await findOwnProof(proofs, job, workspace);
  if (proof === undefined)
    throw new UsageError(`job ${job} has ended, or was not submitted from this machine and account`, {});
  const endpoint = await resolveEndpoint(options, io);
  const home = endpoint.home && resolveHome(options, io);
  const isWanted = async (): Promise<boolean> =>
    (await proofs.readProof(workspace)) !== undefined && (home === undefined || isRunning(home));
  const stop = new AbortController();
  const check = async () => (await isWanted().catch(() => false)) || stop.abort();
  const cancels = [clock.callEvery(checkMs, () => void check()), io.onInterrupt(() => stop.abort())];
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
    for (const cancel of cancels) cancel();
  }
}

const isRunning = async (home: string): Promise<boolean> =>
  (await findSupervisor(home)) !== undefined && (await readState(home))?.state !== 'stopping';
