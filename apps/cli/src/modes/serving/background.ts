import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import type { ClusterClient } from '@das/api-client';
import { type JobView, api, describeUnflushed, isJobEnded } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { formatProcessTitle } from '@das/platform/basics';
import {
  type WorkspaceManifest,
  ManifestFolder,
  toWorkspaceId,
  compareMachineFingerprints,
  readNodeFingerprint,
} from '@das/local-workspaces';
import { readUnflushed } from '@das/workspace-client';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { createDetachedStdio } from '../../detached-stdio.js';
import { ignoredSignalsVariable } from '../../process-io.js';
import { type ServedJob, takeServiceLock } from './served-job.js';

type Starter = Pick<Context, 'io' | 'options'>;

/**
 * A program that starts the service and exits, so that the service has no parent. A supervisor such as pm2 kills all descendants of its
 * application, even those with their own session. A shell would change the variables of the service.
 */
const startOrphan = `import('node:child_process').then(({ spawn }) => {
  const [argv0, ...args] = process.argv.slice(1);
  spawn(process.execPath, args, { argv0, detached: true, stdio: 'inherit' }).unref();
})`;

/**
 * Starts a process outside the tree of this one, which serves the files of a job, and is the client of a detached one. Resolves when it has
 * taken over. Never throws.
 */
export async function startBackgroundService(
  { io, options }: Starter,
  { job, manifest, note }: Pick<ServedJob, 'job' | 'manifest' | 'note'>,
): Promise<void> {
  if (io.program === undefined) return;
  try {
    const given = Object.entries({ '--home': options.home, '--url': options.url });
    const flags = given.flatMap(([flag, value]) => (value === undefined ? [] : [`${flag}=${value}`]));
    const words = [io.program, ...flags, 'serve-files', job, toWorkspaceId(manifest.key)];
    const child = spawn(process.execPath, ['--eval', startOrphan, '--', formatProcessTitle('file service'), ...words], {
      cwd: io.cwd,
      env: { ...io.env, [ignoredSignalsVariable]: undefined },
      detached: true,
      stdio: createDetachedStdio('pipe', 'ignore'),
    });
    const ended = once(child, 'close').then(() => Promise.reject(new Error('it exited at once')));
    await Promise.all([Promise.race([once(child.stdout!, 'data'), ended]), once(child, 'exit')]);
    child.stdout!.destroy();
  } catch (error) {
    note(formatStartFailure(job, error));
  }
}

/** Resumes an open job that waits. If this machine has submitted the job, its background process starts again. */
export async function continueOpenJob(context: Context, client: ClusterClient, view: JobView): Promise<JobView> {
  const { id: job, workspace, state, options, functions } = view;
  const unflushed = workspace === undefined ? [] : await readUnflushed(new ManifestFolder(context.io.env), workspace);
  if (unflushed.length > 0)
    throw new UsageError(`job ${job} cannot continue: ${describeUnflushed(unflushed, false)}`, {
      hint: `das retry ${job}`,
    });
  if (workspace !== undefined && !isJobEnded(state))
    await restartService(context, client, job, workspace).catch((error: unknown) =>
      context.note(formatStartFailure(job, error)),
    );
  if (workspace !== undefined && !functions.map && !isJobEnded(state)) return view;
  // A paused job keeps its concurrency. The job resumes when that value is set again.
  return client.call(api.setJobOptions, { job, concurrency: options?.concurrency ?? null });
}

async function restartService(context: Context, client: ClusterClient, job: string, workspace: string): Promise<void> {
  const manifest = await findOwnManifest(new ManifestFolder(context.io.env), job, workspace);
  const unlock = manifest && (await takeServiceLock(manifest.key));
  if (manifest === undefined || unlock === undefined) return;
  unlock();
  // Another cluster can name the same job and workspace. It must get neither the key nor the files.
  const { cluster } = await client.call(api.getJobDefaults, {});
  if (cluster === manifest.cluster) await startBackgroundService(context, { job, manifest, note: context.note });
}

/**
 * Returns the workspace manifest of a job that was submitted from this machine. Another host with the same home would serve its own programs.
 * @throws file system errors.
 */
export async function findOwnManifest(
  manifests: ManifestFolder,
  job: string,
  workspace: string,
): Promise<WorkspaceManifest | undefined> {
  const manifest = await manifests.readManifest(workspace);
  if (manifest === undefined || (manifest.job ?? job) !== job) return undefined;
  const sharing = compareMachineFingerprints(manifest.place, await readNodeFingerprint(manifest.folder));
  return 'shares' in sharing && sharing.shares === 'machine' ? manifest : undefined;
}

const formatStartFailure = (job: string, error: unknown): string =>
  `job ${job} waits, because its background process did not start: ${getErrorMessage(error)}. To try again, run: das job resume ${job}`;
