import { api, type JobView, listWantedHosts } from '@das/contracts';
import { findSupervisor, readState, resolveEndpoint, resolveHome } from '@das/cluster-home';
import { succeeds } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { type WorkspaceManifest, ManifestFolder, toWorkspaceId } from '@das/local-workspaces';
import { tidyEveryMs, tidyJobs } from '@das/workspace-client';
import { CliClient } from '../client/cli-client.js';
import { isTrusted, listKnownTokens, listOwnNodes } from '../client/own-cluster.js';
import type { Context } from '../context.js';
import { findOwnManifest } from '../modes/serving/background.js';
import { serveJob } from '../modes/serving/serve-job.js';
import type { ServedJob } from '../modes/serving/served-job.js';
import { createAdviser, pollNodeStatistics } from '../output/node-statistics.js';
import { openMountNotes } from '../output/mount-notes.js';
import { listOwnHosts } from './hosts/open-hosts.js';

/** Interval at which the service checks that it is still wanted (ms). */
const checkMs = 500;
/** Time without a response after which the cluster counts as gone (ms). A job outlasts a night without a network. */
const outageMsMax = 24 * 3_600_000;

/**
 * `das serve-files JOB WORKSPACE`: serves the files of a job, and is the client of a detached one. Prints a line when it has taken over.
 * Ends with the job, whose variables it erases, with its manifest, with the nodes of its home, and after a long outage.
 */
export async function serveFiles(context: Context, job: string, [, workspace = '']: readonly string[]): Promise<void> {
  const { io, options, clock } = context;
  const manifests = new ManifestFolder(io.env);
  const stop = new AbortController();
  const manifest = await findOwnManifest(manifests, job, workspace);
  if (manifest === undefined)
    return io.out(`job ${job} has ended, or was not submitted from this machine and account\n`);
  const endpoint = await resolveEndpoint(options, io);
  const isHomeRunning = await watchHome(endpoint.home && resolveHome(options, io));
  // This process has no terminal, so its client has no notes.
  const client = new CliClient(endpoint, clock);
  const isWanted = async (): Promise<boolean> =>
    clock.monotonic() - client.respondedAtMs < outageMsMax &&
    (await manifests.readManifest(workspace)) !== undefined &&
    isHomeRunning();
  const check = async () => (await isWanted().catch(() => false)) || stop.abort();
  const cancels = [io.onInterrupt(() => stop.abort()), clock.callEvery(checkMs, () => void check())];
  try {
    if (manifest.isDetached === true) cancels.push(await manifests.getClientLivenessFiles(workspace).hold(clock));
    await succeeds(io.out('ready\n'));
    await succeeds(serveManifest(context, client, { ...manifest, job }, stop.signal));
    // The service stops before the job if the token lacks the scopes for remote execution.
    for (; !stop.signal.aborted; await sleep(clock, tidyEveryMs, stop.signal)) {
      await succeeds(tidyJobs(client, manifests, manifest));
      await check();
    }
  } finally {
    for (const cancel of cancels) cancel();
  }
}

/** Serves the files of a job until it ends, or until the signal. @throws the errors of {@link serveJob}. */
async function serveManifest(
  context: Context,
  client: CliClient,
  manifest: WorkspaceManifest & { readonly job: string },
  signal: AbortSignal,
  announcement: Pick<ServedJob, 'announcedHosts'> = {},
): Promise<void> {
  await succeeds(client.learn(signal));
  const served = {
    client,
    job: manifest.job,
    manifest,
    manifests: new ManifestFolder(context.io.env),
    note: context.note,
    ...announcement,
  };
  const listTokens = () => listKnownTokens(context, client);
  const getHome = () => resolveHome(context.options, context.io);
  await serveJob(
    { ...served, listTokens, getHome, isTrusted: await isTrusted(context, client, manifest.cluster) },
    signal,
  );
}

/** Like {@link serveManifest}, for a program that shows the notes to a person. @throws the errors of {@link serveJob}. */
export async function serveProgram(
  context: Context,
  client: CliClient,
  manifest: WorkspaceManifest & { readonly job: string },
  signal: AbortSignal,
): Promise<void> {
  const ownNodes: string[] = await listOwnNodes(client.endpoint, context.options, context.io);
  // Without this list, the note names the first machine that asks for files.
  const hosts = await client.call(api.getJob, { job: manifest.job }, { signal }).then(listWantedHosts, () => []);
  const announcedHosts = hosts.filter((name) => !ownNodes.includes(name));
  await serveManifest(context, client, manifest, signal, { announcedHosts });
}

/** A session of Python can last for hours, so its notes cannot wait for its end (ms). */
const adviseEveryMs = 10_000;
/** Time for which the end of a job waits for its last notes (ms). */
const lastAdviceMs = 2_000;

/** Sends a program the notes about machines that need the person, until the job ends, or until the signal. Never rejects. */
export async function adviseProgram(
  context: Context,
  client: CliClient,
  { job, key }: WorkspaceManifest & { readonly job: string },
  signal: AbortSignal,
): Promise<void> {
  const printCauses = createAdviser({ ...context, warn: context.note });
  const printMountNotes = await openMountNotes(context, toWorkspaceId(key));
  const advise = async (view: JobView): Promise<void> => {
    printMountNotes?.(view, await listOwnHosts(context, client));
    printCauses(view);
  };
  await pollNodeStatistics(
    client,
    { id: job, workspace: toWorkspaceId(key) },
    { everyMs: adviseEveryMs, signal },
    advise,
  );
  await succeeds(client.call(api.getJob, { job }, { signal: AbortSignal.timeout(lastAdviceMs) }).then(advise));
}

/** Returns a test for whether the supervisor that runs now is still at work. A later one must not continue the job. */
async function watchHome(home: string | undefined): Promise<() => Promise<boolean>> {
  const first = home === undefined ? undefined : await findSupervisor(home);
  return async () =>
    home === undefined ||
    first === undefined ||
    ((await findSupervisor(home))?.pid === first.pid && (await readState(home))?.state !== 'stopping');
}
