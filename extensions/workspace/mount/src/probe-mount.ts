import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { getErrorMessage } from '@das/kernel';
import { type NodeLimits, createLibraryEnvironment, reaperPath, removeFolder } from '@das/sandbox';
import { type MountSource, MountStartError } from './ports.js';
import { type NodeUser, type MountObstacle, explainFailure, namespaceSettings } from './obstacles.js';
import { MountLauncher } from './mount-launcher.js';
import { MountTemplate } from './mount-template.js';

const settings: RemoteSettings = {
  folder: '/',
  home: '/',
  uid: 1_000,
  gid: 1_000,
  umask: 0o022,
  limits: {},
  sharedFolders: [],
  accounts: { passwd: '', group: '' },
  variables: {},
  secrets: [],
  profile: '',
};
const bytes = 2 ** 20;
const limits: NodeLimits = {
  memoryBytes: bytes,
  processes: 1,
  fileBytes: bytes,
  scratchBytes: bytes,
  total: { memoryBytes: bytes, diskBytes: bytes },
};
const emptySource: MountSource = {
  stat: async () => ({ zone: 'software', error: 'ENOENT' }),
  list: async () => ({ error: 'ENOENT' }),
  fetch: async () => ({ error: 'ENOENT' }),
  readAttributes: async () => [],
  fallBack: () => undefined,
};

/** Creates an empty mount with a Python or its template. Returns what prevents it, or undefined if this machine can run jobs remotely. */
export async function probeMount(python: string | MountTemplate, isPod = false): Promise<MountObstacle | undefined> {
  if (process.platform !== 'linux') return { reason: 'it does not run Linux', remedy: 'use a Linux machine' };
  try {
    await launchMissingProgram(python);
    return undefined;
  } catch (error) {
    if (!(error instanceof MountStartError))
      return {
        reason: `it cannot start its FUSE server: ${getErrorMessage(error)}`,
        remedy: 'check DAS_PYTHON and TMPDIR',
      };
    // The search for the program is the last step, and the mount has answered it.
    if (error.failure.step === 'program' && error.failure.code === 'ENOENT') return undefined;
    return explainFailure(error.failure, await readKernelSettings(), await readUser(), isPod);
  }
}

/** Returns whether the kernel hides the abstract sockets of this machine from a remote worker. @throws the error of the interpreter. */
export async function hidesSockets(python: string): Promise<boolean> {
  const program =
    'import sys; sys.path[:0] = sys.argv[1:]; from das_sandbox import landlock; print(landlock.has_scopes())';
  const words = ['-I', '-S', '-B', '-c', program, dirname(reaperPath)];
  return (await promisify(execFile)(python, words, { env: createLibraryEnvironment() })).stdout.trim() === 'True';
}

async function launchMissingProgram(python: string | MountTemplate): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), 'das-mount-'));
  const template = typeof python === 'string' ? new MountTemplate(python, root) : python;
  try {
    const folder = join(root, 'own');
    await mkdir(folder);
    const launcher = new MountLauncher({ template, settings, source: emptySource });
    await launcher.launch(
      { file: '/missing', args: [], env: {} },
      { folder, account: undefined, mark: 'probe', limits },
    );
  } finally {
    if (template !== python) await template.stop();
    await removeFolder(root);
  }
}

async function readKernelSettings(): Promise<Record<string, string>> {
  const read = async ({ name }: { readonly name: string }): Promise<[string, string]> => [
    name,
    (await readFile(`/proc/sys/${name.replace('.', '/')}`, 'utf8').catch(() => '')).trim(),
  ];
  return Object.fromEntries(await Promise.all(namespaceSettings.map(read)));
}

async function readUser(): Promise<NodeUser> {
  const uid = process.getuid!();
  const gid = process.getgid!();
  const { stdout } = await promisify(execFile)('id', ['-gn']).catch(() => ({ stdout: String(gid) }));
  return { uid, gid, group: stdout.trim() };
}
