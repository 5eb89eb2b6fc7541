import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FileRequest } from '@das/contracts/file-protocol';
import { type CommandRenderer, type Submitter, FileService } from '@das/file-service';
import { type WorkspaceManifest, ManifestFolder, readMachineFingerprint } from '@das/local-workspaces';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { ExtentCache } from '../remote/extent-cache.js';
import { FileLink } from '../remote/file-link.js';
import { Profiles } from '../remote/prefetch/profiles.js';
import { RemoteJob } from '../remote/remote-job.js';
import { FakeDialer } from './streams.js';

/** A service that has written files keeps a process until it is closed. */
const closers: (() => Promise<void>)[] = [];
export const closeMachines = (): Promise<unknown> => Promise.all(closers.splice(0).map((close) => close()));

/** Creates a project with the real file service, and a node whose workers are played by the test. */
export async function createMachines(
  job: Partial<WorkspaceManifest> = {},
  renderer?: CommandRenderer,
  submitter?: Submitter,
) {
  const home = realpathSync(createTestFolder());
  const node = createTestFolder();
  const folder = join(home, 'project');
  for (const path of [folder, join(home, 'bin/conda-meta')]) mkdirSync(path, { recursive: true });
  for (const name of ['project/a.txt', 'project/b.txt', 'bin/a.py', 'bin/b.py', 'notes'])
    writeFileSync(join(home, name), name);
  const manifest: WorkspaceManifest = {
    key: 'k',
    cluster: '',
    folder,
    code: { language: 'command', filename: 'command', digest: 'd' },
    params: {},
    grants: { include: [], variables: [] },
    place: await readMachineFingerprint(folder),
    umask: 0o022,
    limits: {},
    ...job,
    variables: { HOME: home, PATH: join(home, 'bin'), ...job.variables },
  };
  const manifests = new ManifestFolder({ HOME: home });
  (await manifests.create(manifest, new FakeClock()))();
  const notes: string[] = [];
  const note = (message: string): void => void notes.push(message);
  const openService = () =>
    FileService.open(manifest, {
      manifests,
      tokens: [],
      submitter,
      note,
      openRenderer: renderer && (async () => renderer),
      clock: new FakeClock(),
      findNodes: async (all) => all.map(() => 'lab-2'),
    });
  const machines = {
    profiles: new Profiles(),
    home,
    folder,
    node,
    notes,
    asked: [] as FileRequest['ask'][],
    cache: await ExtentCache.open(join(node, 'cache'), 1e9, { monotonic: () => 0 }),
    service: await openService(),
    before: async (_request: FileRequest): Promise<void> => undefined,
    restart: async () => {
      await machines.service.close();
      machines.service = await openService();
    },
  };
  closers.push(() => machines.service.close());
  return machines;
}
export type Machines = Awaited<ReturnType<typeof createMachines>>;

/** The requests pass a real stream, and reach the service in their order. */
export function createJob(machines: Machines, owner = 'ann'): RemoteJob {
  const clock = new FakeClock();
  const { cache, profiles } = machines;
  let turn: Promise<unknown> = Promise.resolve();
  const dialer = new FakeDialer(clock, async (call) => {
    machines.asked.push(call.request.ask);
    await (turn = turn.then(() => machines.before(call.request)));
    return machines.service.answer({ ...call, node: 'lab-2' });
  });
  return new RemoteJob({ link: new FileLink(dialer, clock), cache, profiles, owner, clock });
}
