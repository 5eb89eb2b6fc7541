import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import type { CopySettings } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { type NodeLimits, createLibraryEnvironment, reaperPath, removeFolder } from '@das/sandbox';
import { type ViewSource, ViewStartError } from './ports.js';
import { type NodeUser, type ViewObstacle, explainFailure, namespaceSettings } from './obstacles.js';
import { ViewLauncher } from './view-launcher.js';
import { ViewTemplate } from './view-template.js';

const settings: CopySettings = {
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
const emptySource: ViewSource = {
  stat: async () => ({ zone: 'software', error: 'ENOENT' }),
  list: async () => ({ error: 'ENOENT' }),
  fetch: async () => ({ error: 'ENOENT' }),
  readAttributes: async () => [],
  refuse: () => undefined,
};

/** Mounts an empty view with a Python or its template. Returns what prevents it, or undefined if this machine can run jobs on a copy. */
export async function probeView(python: string | ViewTemplate, isPod = false): Promise<ViewObstacle | undefined> {
  if (process.platform !== 'linux') return { reason: 'it does not run Linux', remedy: 'use a Linux machine' };
  try {
    await launchMissingProgram(python);
    return undefined;
  } catch (error) {
    if (!(error instanceof ViewStartError))
      return { reason: `it cannot start a view: ${getErrorMessage(error)}`, remedy: 'check DAS_PYTHON and TMPDIR' };
    // The search for the program is the last step, and the view has answered it.
    if (error.failure.step === 'program' && error.failure.code === 'ENOENT') return undefined;
    return explainFailure(error.failure, await readKernelSettings(), await readUser(), isPod);
  }
}

/** Returns whether the kernel hides the abstract sockets of this machine from a copy. @throws the error of the interpreter. */
export async function hidesSockets(python: string): Promise<boolean> {
  const program =
    'import sys; sys.path[:0] = sys.argv[1:]; from das_sandbox import landlock; print(landlock.has_scopes())';
  const words = ['-I', '-S', '-B', '-c', program, dirname(reaperPath)];
  return (await promisify(execFile)(python, words, { env: createLibraryEnvironment() })).stdout.trim() === 'True';
}

async function launchMissingProgram(python: string | ViewTemplate): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), 'das-view-'));
  const template = typeof python === 'string' ? new ViewTemplate(python, root) : python;
  try {
    const folder = join(root, 'own');
    await mkdir(folder);
    const launcher = new ViewLauncher({ template, settings, source: emptySource });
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
