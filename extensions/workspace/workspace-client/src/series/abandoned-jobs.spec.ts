import { type ClusterClient, ProblemError } from '@das/api-client';
import { api } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { type WorkspaceManifest, ManifestFolder, toWorkspaceId, readMachineFingerprint } from '@das/local-workspaces';
import { tidyOpenJobs } from './tidy.js';
import { awaitAbandonedJob, stopAbandonedJobs } from './abandoned-jobs.js';

interface Case {
  readonly manifest?: Partial<WorkspaceManifest>;
  readonly job?: object;
  readonly hasClient?: boolean;
  /** The cluster does not know the job. */
  readonly isUnknown?: boolean;
  /** The job succeeds just before the cancellation. */
  readonly isLate?: boolean;
  /** The job outlives this many requests for its cancellation. */
  readonly slowRequests?: number;
}

const key = 'a'.repeat(64);
const workspace = toWorkspaceId(key);

/** Returns a client of a cluster with one job, and the changes that it has been asked for. */
function createCluster({ job: fields, isUnknown, isLate, slowRequests = 0 }: Case) {
  const job = {
    id: 'j-1',
    state: 'running',
    items: { total: 3, final: true, committed: 1, failed: 0 },
    openParts: 0,
    workspace,
    ...fields,
  };
  const changes: string[] = [];
  async function call(operation: unknown, { concurrency }: { concurrency?: number }): Promise<object> {
    if (operation === api.getJobDefaults) return { cluster: 'c', database: 'd', user: 'ann' };
    if (isUnknown === true)
      throw new ProblemError({ type: 't', title: 't', status: 404, detail: 'd', code: 'JOB_NOT_FOUND' });
    if (operation === api.listJobs) return { jobs: [job] };
    if (operation === api.setJobOptions) changes.push(`concurrency ${concurrency}`);
    if (operation !== api.cancelJob) return job;
    if (changes.push('cancel') <= slowRequests) return job;
    job.state = isLate === true ? 'succeeded' : 'cancelled';
    if (isLate === true) throw new ProblemError({ type: 't', title: 't', status: 409, detail: 'd', code: 'JOB_ENDED' });
    return job;
  }
  return { client: { call, note: jest.fn(), clock: new FakeClock() } as unknown as ClusterClient, changes };
}

async function submit(given: Case) {
  const manifests = new ManifestFolder({ HOME: createTestFolder() });
  const { client, changes } = createCluster(given);
  const manifest: WorkspaceManifest = {
    ...{
      key,
      cluster: 'c',
      database: 'd',
      user: 'ann',
      job: 'j-1',
      folder: '/',
      place: await readMachineFingerprint('/'),
    },
    ...{ params: {}, variables: {}, umask: 0, limits: {}, grants: { include: [], variables: [] } },
    code: { language: 'python', filename: 'a.py', digest: 'd' },
    ...given.manifest,
  };
  const release = await manifests.create(manifest, client.clock);
  if (given.hasClient !== true) release();
  return { client, manifests, changes, release };
}

it.each<[string, Case, string[], string]>([
  ['has its client', { hasClient: true }, [], 'manifest of j-1'],
  ['has lost its client', {}, ['cancel'], 'note of j-1'],
  ['ends before its cancellation', { isLate: true }, ['cancel'], 'complete j-1'],
  ['has ended without its client', { job: { state: 'succeeded' } }, [], 'complete j-1'],
  ['is detached', { manifest: { isDetached: true } }, ['concurrency 0'], 'manifest of j-1'],
  [
    'is detached and paused',
    { manifest: { isDetached: true }, job: { waiting: { code: 'paused' } } },
    [],
    'manifest of j-1',
  ],
  ['only has the ID of that in the manifest', { job: { workspace: 'other' } }, [], 'manifest of j-1'],
  ['was accepted after the death of its client', { manifest: { job: undefined } }, ['cancel'], 'note of j-1'],
  ['was never accepted', { manifest: { job: undefined }, job: { workspace: 'other' } }, [], 'nothing'],
  ['was sent to another cluster', { manifest: { job: undefined, cluster: 'other' } }, [], 'manifest of undefined'],
])('a job that %s', async (_, given, expected, remains) => {
  const { client, manifests, changes, release } = await submit(given);
  await stopAbandonedJobs({ client, manifests }).finally(release);
  const localRecord = await manifests.readLocalRecord(workspace);
  const isOpen = (await manifests.readManifest(workspace)) !== undefined;
  const kind = isOpen ? 'manifest of' : localRecord?.ending?.isComplete === true ? 'complete' : 'note of';
  expect(changes).toEqual(expected);
  expect(localRecord === undefined ? 'nothing' : `${kind} ${localRecord.job}`).toEqual(remains);
});

it.each<[string, Case, boolean]>([
  ['its own database has deleted', { isUnknown: true }, false],
  ['a restored database lacks', { isUnknown: true, manifest: { database: 'old' } }, true],
  ['is older than all identities', { isUnknown: true, manifest: { database: undefined } }, true],
  ['a restore has ended', { job: { state: 'failed' }, hasClient: true, manifest: { database: 'old' } }, true],
])('the manifest of a job that %s', async (_, given, remains) => {
  const { client, manifests, release } = await submit(given);
  await tidyOpenJobs(client, manifests).finally(release);
  expect((await manifests.readManifest(workspace)) !== undefined).toBe(remains);
});

it.each<[string, Case, string]>([
  ['waits for a slow cancellation', { slowRequests: 2 }, 'cancelled'],
  ['does not stop a detached job', { manifest: { isDetached: true } }, 'running'],
  ['does not stop a job that has its client', { hasClient: true }, 'running'],
])('a retry %s', async (_, given, state) => {
  const { client, manifests, release } = await submit(given);
  const job = await client.call(api.getJob, { job: 'j-1' });
  expect(await awaitAbandonedJob({ client, manifests }, job).finally(release)).toMatchObject({ state });
});
