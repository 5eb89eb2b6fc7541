import { type Assignment, type JobSpec, commandSchema, jobDefaults } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { testNodeLimits } from '@das/sandbox/testing';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import {
  type WorkspaceManifest,
  ManifestFolder,
  readNodeFingerprint,
  readProcessSettings,
  OlderManifestError,
} from '@das/local-workspaces';
import { ManifestChecker, NotSharedError } from './manifest-checker.js';
import type { OwnContext } from './own-environments.js';
import { SharedStorage } from './shared-storage.js';
import { Workspaces } from './workspaces.js';

const assignment = { attempt: 1 } as Assignment;
const spec = {
  job: 'j-1',
  language: 'python',
  filename: 'a.py',
  code: 'd',
  params: {},
  options: jobDefaults,
  workspace: { id: 'w' },
} as unknown as JobSpec;

function createSshStorage(canMount: () => Promise<boolean>): SharedStorage {
  const login = { variables: { PATH: '/bin' }, problem: undefined };
  const findObstacle = async () => ((await canMount()) ? undefined : 'it has no FUSE');
  return new SharedStorage({ login }, { findObstacle });
}

/** Returns a node that has the manifest of `spec`. `ofNode` changes the place in which the node finds itself. */
async function createNode(
  changes: Partial<WorkspaceManifest> = {},
  ofNode = {},
  sharedStorage = new SharedStorage({ login: undefined }, { findObstacle: async () => undefined }),
  env: Record<string, string> = { TMPDIR: '/b', DAS_TOKEN: 'of the node' },
) {
  const place = await readNodeFingerprint('/');
  const stored = new Map<string, WorkspaceManifest>().set('w', {
    ...{ key: 'k', cluster: 'c', folder: '/', place, params: {}, umask: 0o27, limits: {}, interpreter: '/bin/py' },
    code: { language: 'python', filename: 'a.py', digest: 'd' },
    variables: { PATH: '/home/ann/bin', TOKEN: 'open sesame', TMPDIR: '/a' },
    grants: { include: [], variables: ['TOKEN'] },
    ...changes,
  });
  const clock = new FakeClock();
  const notes: string[] = [];
  const readPlace = async () => ({ ...place, isContainer: false, ...ofNode });
  const manifests = new ManifestFolder({ HOME: createTestFolder() });
  const host: OwnContext = {
    node: parseNodeId('lab-2'),
    limits: { ...testNodeLimits, fileBytes: testNodeLimits.total.diskBytes },
    note: (_job, _topic, message) => void notes.push(message),
  };
  const readManifest = async (id: string) => stored.get(id);
  const checker = new ManifestChecker({ readManifest }, { clusterId: 'c' }, clock, readPlace);
  const workspaces = new Workspaces(clock, env, host, checker, manifests, sharedStorage);
  return { workspaces, stored, manifests, clock, notes };
}

it('starts the interpreter of the submitter with the variables of the manifest, and hides those of --env', async () => {
  const { workspaces, notes } = await createNode();
  const { binding, script, mask, processLimits } = await workspaces.open(spec, assignment);
  const variables = { PATH: '/home/ann/bin', TMPDIR: '/a', PYTHONHASHSEED: '0', OMP_NUM_THREADS: '1' };
  expect(binding).toMatchObject({ isUnsandboxed: true, interpreter: { path: '/bin/py', folder: '/', variables } });
  expect(JSON.stringify(binding)).not.toContain('of the node');
  expect({ umask: script.umask, processLimits, notes }).toEqual({ umask: 0o27, processLimits: {}, notes: [] });
  expect(mask.hideInFailure({ code: 'X', message: 'open sesame' }).message).not.toContain('sesame');
});

it('owns only a workspace whose manifest it has for its cluster', async () => {
  const { workspaces } = await createNode();
  const other = await createNode({ cluster: 'other' });
  const answers = await Promise.all([workspaces.isOwn('w'), workspaces.isOwn('x'), other.workspaces.isOwn('w')]);
  expect(answers).toEqual([true, false, false]);
});

it('gives a command its variables without a hash seed, and the limits of its job', async () => {
  const command = commandSchema.parse({});
  const code = { language: 'command', filename: 'command', digest: 'd', command } as const;
  const { workspaces } = await createNode({ code, interpreter: undefined });
  const options = { ...jobDefaults, cpus: 3, limits: { fileBytes: 2_048 } };
  const { script, processLimits } = await workspaces.open(
    { ...spec, language: 'command', command, options },
    assignment,
  );
  expect(script.ownEnvironment?.variables).toMatchObject({ TOKEN: 'open sesame', OMP_NUM_THREADS: '3' });
  expect(script.ownEnvironment?.variables).not.toHaveProperty('PYTHONHASHSEED');
  expect(processLimits).toEqual({ FSIZE: [2_048, 2_048] });
});

describe('the attributes of a submitter', () => {
  const open = async (changes: object, ofNode = {}, job = spec) => {
    const attributes = { ...readProcessSettings().attributes!, ...changes };
    const { workspaces, notes } = await createNode({ attributes, limits: { NOFILE: [99, 99] } }, ofNode);
    return { ...(await workspaces.open(job, assignment)), notes };
  };

  it('reach the worker, or cause a note', async () =>
    expect(
      await open({ ioPriority: 7, openFiles: 50, ignoredSignals: [1], fixed: { personality: 'other' } }),
    ).toMatchObject({
      scheduling: { ioPriority: 7 },
      processLimits: { NOFILE: [50, 99] },
      script: { ownEnvironment: { ignoredSignals: [1] } },
      notes: [expect.stringContaining('items have the personality of lab-2')],
    }));

  it('leave all descriptors to a worker with several items at once', async () => {
    const job = { ...spec, options: { ...spec.options, itemsPerSlot: 2 } };
    expect((await open({ openFiles: 50 }, {}, job)).processLimits).toEqual({ NOFILE: [99, 99] });
  });

  it('are refused with other groups, but only on the same machine', async () => {
    await expect(open({ groups: [] })).rejects.toThrow('other groups');
    await open({ groups: [] }, { boot: 'other', host: 'other', isNetworkFolder: true });
  });
});

it('says that another host uses its own programs', async () => {
  const { workspaces, notes } = await createNode({}, { boot: 'other', host: 'other', isNetworkFolder: true });
  expect((await workspaces.open(spec, assignment)).binding.interpreter?.variables).toMatchObject({ TMPDIR: '/b' });
  expect(notes).toEqual(['lab-2 shares your files, but uses its own system programs and /tmp']);
});

it('replaces a missing locale on another host, but not on the machine of the submitter', async () => {
  const job = { variables: { LANG: 'xx_XX.UTF-8' } };
  const readLocale = async ({ workspaces }: Awaited<ReturnType<typeof createNode>>) =>
    (await workspaces.open(spec, assignment)).binding.interpreter?.variables?.['LANG'];
  const other = await createNode(job, { boot: 'other', host: 'other', isNetworkFolder: true });

  expect(await readLocale(other)).toBe('C.UTF-8');
  expect(other.notes.at(-1)).toContain('sorting can differ');
  expect(await readLocale(await createNode(job))).toBe('xx_XX.UTF-8');
});

it('refuses a command that depends on a missing locale, unless it has asked for the programs of the host', async () => {
  const place = { boot: 'other', host: 'other', isNetworkFolder: true };
  const { workspaces } = await createNode({ variables: { LANG: 'xx_XX.UTF-8' } }, place);
  const sorting = { ...spec, selectsLocale: true };
  await expect(workspaces.open(sorting, assignment)).rejects.toThrow('lacks your locale');
  await workspaces.open({ ...sorting, workspace: { ...spec.workspace, hostPrograms: {} } } as typeof spec, assignment);
  await (await createNode({ variables: { LANG: 'C.UTF-8' } }, place)).workspaces.open(sorting, assignment);
});

it.each<[string, Partial<WorkspaceManifest>, object, object]>([
  ['does not share your account', {}, { workspace: { id: 'x' } }, {}],
  ['differs from your submission in its code', {}, { code: 'e' }, {}],
  ['another cluster', { cluster: 'other' }, {}, {}],
  ['as in a container', {}, {}, { root: { device: '0', inode: '0' } }],
])('refuses a job with the reason "%s"', async (reason, ofManifest, ofJob, ofNode) => {
  const { workspaces } = await createNode(ofManifest, ofNode);
  await expect(workspaces.open({ ...spec, ...ofJob }, assignment)).rejects.toMatchObject({
    failure: 'WORKSPACE_UNAVAILABLE',
    message: expect.stringContaining(reason),
  });
});

it('refuses a job whose manifest is older than 0.3.0, and names that version', async () => {
  const { workspaces, stored } = await createNode();
  jest.spyOn(stored, 'get').mockImplementation(() => {
    throw new OlderManifestError('/manifest');
  });
  await expect(workspaces.open(spec, assignment)).rejects.toMatchObject({
    failure: 'WORKSPACE_UNAVAILABLE',
    hint: expect.stringContaining('DAS Node 0.3.0'),
  });
});

it('stops trusting a manifest soon after it was erased', async () => {
  const { workspaces, stored, clock } = await createNode();
  await workspaces.open(spec, assignment);
  stored.clear();
  clock.advance(2_000);
  await expect(workspaces.open(spec, assignment)).rejects.toThrow('does not share your account');
});

it('starts no part after the client of the job has ended', async () => {
  const { workspaces, stored, manifests, clock } = await createNode();
  const release = await manifests.create(stored.get('w')!, clock);
  await workspaces.open(spec, assignment).finally(release);
  clock.advance(100);
  await expect(workspaces.open(spec, assignment)).rejects.toMatchObject({ failure: 'CLIENT_ABSENT' });
});

describe('a host that shares the folder', () => {
  const otherHost = { boot: 'other', host: 'other', isNetworkFolder: true };
  const trusting = { ...spec, workspace: { id: 'w', mayRunRemotely: true } };
  const transfer = { when: 'always', inputs: [], outputs: [] } as const;
  const createSshHost = async (changes: Partial<WorkspaceManifest> = {}, canMount = async () => true) =>
    (await createNode(changes, otherHost, createSshStorage(canMount))).workspaces;

  it('uses the mount over SSH, and leaves the journals alone', async () => {
    const host = await createSshHost({ programs: ['missing'], transfer: { ...transfer, when: 'withoutMount' } });
    await expect(host.open(trusting, assignment)).rejects.toThrow(NotSharedError);
    await expect(host.findJournals(trusting)).rejects.toThrow(NotSharedError);
  });

  it.each([
    ['with --host-programs', () => createSshHost({ transfer }), trusting],
    [
      'with another processor',
      async () => createSshHost({ place: { ...(await readNodeFingerprint('/')), arch: 'other' } }),
      trusting,
    ],
    ['if the job may not run remotely', () => createSshHost(), spec],
    ['under Slurm', async () => (await createNode({}, otherHost)).workspaces, trusting],
  ])('works directly %s', async (_, createHost, job) =>
    expect(await (await createHost()).open(job, assignment)).toHaveProperty('binding.isUnsandboxed'),
  );

  it('keeps working directly after its mount was repaired', async () => {
    const host = await createSshHost({}, jest.fn(async () => true).mockResolvedValueOnce(false));
    await host.open(trusting, assignment);
    expect(await host.open(trusting, assignment)).toHaveProperty('binding.isUnsandboxed');
  });

  it('takes no part if the command names a variable of Slurm that it lacks', async () => {
    const host = await createSshHost({ transfer, shellText: 'echo $SLURM_TMPDIR', variables: { SLURM_TMPDIR: '/a' } });
    await expect(host.open(trusting, assignment)).rejects.toThrow('it lacks $SLURM_TMPDIR');
  });

  it.each([
    ['keeps the TMPDIR of the submitter if it has that folder', 'tmp', 'tmp'],
    ['uses the folder of the worker if it lacks the TMPDIR of the submitter', '/missing/folder', '/worker'],
  ])('without a TMPDIR of its own %s', async (_, TMPDIR, expected) => {
    const changes = { interpreter: undefined, variables: { TMPDIR } };
    const { workspaces } = await createNode(changes, otherHost, undefined, {});
    const { script, hooks } = await workspaces.open(spec, assignment);
    const located = await hooks?.locateEnvironment?.({ place: { folder: '/worker' } } as never);
    expect((located ?? script.ownEnvironment)?.variables).toMatchObject({ TMPDIR: expected });
  });

  it.each([
    ['tmp', false],
    ['/missing/folder', true],
  ])('without a TMPDIR of its own also gives a script one, for TMPDIR=%s', async (TMPDIR, lacksTempFolder) => {
    const { workspaces } = await createNode({ variables: { TMPDIR } }, otherHost, undefined, {});
    const { binding } = await workspaces.open(spec, assignment);
    expect(binding.interpreter).toMatchObject({ variables: { TMPDIR }, lacksTempFolder });
  });

  it('takes no part if it lacks a program, not even in a transfer folder', async () => {
    const opening = (await createSshHost({ transfer, programs: ['sh', 'missing'] })).open(trusting, assignment);
    await expect(opening).rejects.toThrow('it shares your files, but lacks missing');
    await expect(opening).rejects.toMatchObject({ annotations: [{ code: 'sharedStorage' }] });
    await expect(opening).rejects.not.toBeInstanceOf(NotSharedError);
  });
});
