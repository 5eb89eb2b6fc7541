import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import type { ClusterClient } from '@das/api-client';
import { type JobView, api, isJobEnded } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { formatProcessTitle } from '@das/platform/basics';
import { readHomeRecord, resolveHomes } from '@das/supervisor';
import { type Proof, ProofFolder, comparePlaces, readNodePlace, toWorkspaceId } from '@das/workspace';
import { CliClient, hasHosts } from '../../client/cli-client.js';
import { listOwnNodes } from '../../client/own-cluster.js';
import type { Context } from '../../context.js';
import { isLoopback, isReachable } from '../../output/cluster/command-lines.js';
import { ignoredSignalsVariable } from '../../process-io.js';
import { type ServedJob, takeServiceLock } from './served-job.js';

/** Time limit of a request that decides whether a service is started (ms). */
const askMs = 2_000;

type Starter = Pick<Context, 'io' | 'options'>;

/** Starts the file service of a job in a process with its own session, unless no other machine can take part. Never throws. */
export async function startBackgroundService(
  { io, options }: Starter,
  served: Omit<ServedJob, 'proofs' | 'isTrusted'>,
): Promise<void> {
  const { client, job, proof, note } = served;
  try {
    if (io.program === undefined || (await isPrivateCluster({ io, options }, client))) return;
    const given = Object.entries({ '--home': options.home, '--url': options.url });
    const flags = given.flatMap(([flag, value]) => (value === undefined ? [] : [`${flag}=${value}`]));
    const child = spawn(process.execPath, [io.program, ...flags, 'serve-files', job, toWorkspaceId(proof.key)], {
      argv0: formatProcessTitle('file service'),
      cwd: io.cwd,
      env: { ...io.env, [ignoredSignalsVariable]: undefined },
      detached: true,
      stdio: 'ignore',
    });
    await once(child, 'spawn');
    child.unref();
  } catch (error) {
    note(formatStartFailure(job, error));
  }
}

/** Starts the file service of a job again, if the job was submitted from this machine and has no service. Never throws. */
export async function resumeService(context: Context, client: ClusterClient, view: JobView): Promise<void> {
  const { id: job, workspace, state } = view;
  if (workspace === undefined || isJobEnded(state)) return;
  try {
    const proof = await findOwnProof(new ProofFolder(context.io.env), job, workspace);
    const unlock = proof && (await takeServiceLock(proof.key));
    if (proof === undefined || unlock === undefined) return;
    unlock();
    // Another cluster can name the same job and workspace. It must get neither the key nor the files.
    const { cluster } = await client.call(api.getJobDefaults, {});
    if (cluster === proof.cluster) await startBackgroundService(context, { client, job, proof, note: context.note });
  } catch (error) {
    context.note(formatStartFailure(job, error));
  }
}

/**
 * Returns the proof of a job that was submitted from this machine. Another host with the same home would serve its own programs.
 * @throws file system errors.
 */
export async function findOwnProof(proofs: ProofFolder, job: string, workspace: string): Promise<Proof | undefined> {
  const proof = await proofs.readProof(workspace);
  if (proof === undefined || (proof.job ?? job) !== job) return undefined;
  const sharing = comparePlaces(proof.place, await readNodePlace(proof.folder));
  return 'shares' in sharing && sharing.shares === 'machine' ? proof : undefined;
}

/** Returns whether no other machine can take part: the cluster has no address, relay or host for them, and lists only own nodes. */
export async function isPrivateCluster({ io, options }: Starter, client: ClusterClient): Promise<boolean> {
  if (!(client instanceof CliClient) || !client.urls.every(isPlainLoopback)) return false;
  const own = await listOwnNodes(client.endpoint, options, io);
  if (own.length === 0) return false;
  const home = resolveHomes(options, io).up;
  const { up } = await readHomeRecord(home);
  if (hasHosts(home) || (up !== undefined && isReachable(up.options))) return false;
  const asking = client.call(api.listNodes, {}, { signal: AbortSignal.timeout(askMs) });
  const { nodes } = await asking.catch(() => ({ nodes: [] }));
  return nodes.every(({ name }) => own.includes(name));
}

const isPlainLoopback = (url: string): boolean => url.startsWith('http:') && isLoopback(new URL(url).hostname);

const formatStartFailure = (job: string, error: unknown): string =>
  `other machines get no files for job ${job}, because the file service did not start: ${getErrorMessage(error)}`;
