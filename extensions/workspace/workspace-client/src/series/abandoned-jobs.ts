/* A workspace job runs only while the person wants it. Without its client, it is cancelled, or paused if it is detached (ADR 26). */
import { type ClusterClient, ProblemError, hasCode } from '@das/api-client';
import { type JobView, api, isJobEnded } from '@das/contracts';
import {
  type Ending,
  type WorkspaceManifest,
  type ManifestFolder,
  ClientWatch,
  toWorkspaceId,
} from '@das/local-workspaces';
import { endManifest } from '@das/file-service';
import { readUnflushed } from './unflushed.js';

/** A client that was killed during its submission has not stored the ID of its job. It is searched among this many new jobs. */
const searchedJobsMax = 200;
/** Each request for a cancellation waits up to 15 s. */
const cancelTriesMax = 8;

export interface OwnJobs {
  readonly client: ClusterClient;
  readonly manifests: ManifestFolder;
  readonly signal?: AbortSignal | undefined;
}

/** Describes a job that has ended. `now` is in ms since 1970. */
export const toEnding = ({ state, items }: JobView, now: number): Ending => ({
  at: now,
  isComplete: state === 'succeeded' && items.failed === 0,
});

/** Returns whether a job can have results of earlier ones. A resubmission only refers to them, so it does not count them. */
export const hasKeptItems = ({ keptItems = 0, retryOf }: JobView): boolean => keptItems > 0 || retryOf !== undefined;

/** Returns undefined if the job was deleted, or belongs to another cluster or user. @throws the errors of requests. */
export const findJob = ({ client, signal }: Omit<OwnJobs, 'manifests'>, job: string): Promise<JobView | undefined> =>
  client.call(api.getJob, { job }, { signal }).catch((thrown: unknown) => {
    if (hasCode(thrown, 'JOB_NOT_FOUND')) return undefined;
    throw thrown;
  });

/** Returns whether a job can continue without a resubmission. Only a new job can run the items whose files a power cut has lost. */
async function mayWait(manifests: ManifestFolder, { isDetached, key }: WorkspaceManifest): Promise<boolean> {
  return isDetached === true && (await readUnflushed(manifests, toWorkspaceId(key))).length === 0;
}

/** Stops each job whose client has exited. Sends no request unless there is one. @throws file system errors, and the errors of requests. */
export async function stopAbandonedJobs(own: OwnJobs): Promise<void> {
  const watch = new ClientWatch(own.manifests, own.client.clock);
  const all = await own.manifests.readOpenManifests();
  await Promise.all(
    all.map(async (manifest) => (await watch.observe(manifest)) === 'gone' && stopAbandonedJob(own, manifest)),
  );
}

/** Stops a job whose client has exited, and waits up to 15 s for its end. @throws file system errors, and the errors of requests. */
export async function stopAbandonedJob(own: OwnJobs, manifest: WorkspaceManifest): Promise<void> {
  const { client, manifests, signal } = own;
  const id = toWorkspaceId(manifest.key);
  let view = manifest.job === undefined ? await bindManifest(own, manifest) : await findJob(own, manifest.job);
  if (view?.workspace !== id) return;
  const job = view.id;
  const waits = await mayWait(manifests, manifest);
  if (!isJobEnded(view.state) && !(waits && view.waiting?.code === 'paused')) {
    const stopping = waits
      ? client.call(api.setJobOptions, { job, concurrency: 0, isOrphaned: true }, { signal })
      : client.call(api.cancelJob, { job, isOrphaned: true }, { signal });
    // The job can have ended in the meantime, and a job without items has no pause. Its node starts nothing in either case.
    view = await stopping.catch((thrown: unknown) => {
      if (thrown instanceof ProblemError && thrown.status < 500) return findJob(own, job);
      throw thrown;
    });
  }
  if (view !== undefined && isJobEnded(view.state))
    await endManifest(manifests, id, toEnding(view, client.clock.now()));
}

/**
 * Returns the final view of a job that is cancelled because its client has exited, and any other job unchanged. A cancellation can last
 * longer than one request. @throws file system errors, and the errors of requests.
 */
export async function awaitAbandonedJob(own: OwnJobs, given: JobView): Promise<JobView> {
  const manifest =
    given.workspace === undefined || isJobEnded(given.state)
      ? undefined
      : await own.manifests.readManifest(given.workspace);
  if (manifest?.job !== given.id || (await mayWait(own.manifests, manifest))) return given;
  if ((await new ClientWatch(own.manifests, own.client.clock).observe(manifest)) !== 'gone') return given;
  own.client.note(`waiting until job ${given.id} is cancelled`);
  let view = given;
  for (let tries = 0; tries < cancelTriesMax && !isJobEnded(view.state); tries += 1) {
    await stopAbandonedJob(own, manifest);
    view = (await findJob(own, view.id)) ?? view;
  }
  return view;
}

/** Returns the job of a workspace, if it is among the newest jobs. @throws the errors of requests. */
export async function searchJob(
  { client, signal }: Omit<OwnJobs, 'manifests'>,
  id: string,
): Promise<JobView | undefined> {
  const lists = [false, true].map((sample) =>
    client.call(api.listJobs, { sample, limit: searchedJobsMax }, { signal }),
  );
  return (await Promise.all(lists)).flatMap(({ jobs }) => jobs).find(({ workspace }) => workspace === id);
}

/** Adds the ID of its job to a manifest, or deletes the manifest if its cluster has no such job. */
async function bindManifest(
  { client, manifests, signal }: OwnJobs,
  manifest: WorkspaceManifest,
): Promise<JobView | undefined> {
  const id = toWorkspaceId(manifest.key);
  const { cluster, database, user } = await client.call(api.getJobDefaults, {}, { signal });
  if (cluster !== manifest.cluster || database !== manifest.database || user !== (manifest.user ?? user))
    return undefined;
  const view = await searchJob({ client, signal }, id);
  await (view === undefined ? manifests.remove(id) : manifests.replace({ ...manifest, job: view.id }));
  return view;
}
