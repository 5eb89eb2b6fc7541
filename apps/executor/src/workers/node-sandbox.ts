/* Finds the strongest sandbox that works on this node, and says what it lacks. */
import { mkdir } from 'node:fs/promises';
import { type ServiceContext, isInPod } from '@das/platform';
import {
  type FoundPython,
  InterpreterMissingError,
  NoSandboxError,
  type Sandbox,
  findPython,
  openSandbox,
} from '@das/sandbox';
import {
  type FindVenvStart,
  NodeIncompatibleError,
  type StartOptions,
  VenvRuntime,
  getWorkerModules,
  probeWorker,
} from '@das/workers';
import { type ExecutorConfig, getCodeCacheFolder, isSshHost } from '../config.js';
import type { FolderAccess } from '../folders/folder-access.js';
import { findPermittedVenv, withVenvFolders } from '../folders/venv-access.js';

export type WorkersContext = Pick<ServiceContext, 'node' | 'clock' | 'env' | 'log'>;

/** The sandbox of a node. With `refusal`, the node has none, and answers each sandbox job with that error. */
export type NodeSandbox = Sandbox & { readonly refusal?: NodeIncompatibleError };

/** Returns the sandbox of a node on which no mode works. Its launcher starts nothing, so no caller can run code unconfined by mistake. */
export function createMissingSandbox({ refused, advice }: NoSandboxError, config: ExecutorConfig): NodeSandbox {
  // The advice can name `das doctor`, which an SSH host lacks.
  const alternative = isSshHost(config) ? 'use another host' : `change that machine, and restart its node: ${advice}`;
  const refusal = new NodeIncompatibleError(
    'NODE_NONE_FITS',
    `the node has no sandbox (${refused.join('; ')})`,
    `run the job without a sandbox; or ${alternative}`,
  );
  const launcher = { launch: () => Promise.reject(refusal) };
  return {
    layer: 'none',
    launcher,
    lacksProc: false,
    readable: [],
    refused,
    advice,
    refusal,
    close: async () => undefined,
  };
}

/**
 * Finds the Python of a node that may lack a sandbox. The sandbox of root runs scripts as other users. If they can run no Python, as with
 * one below /root, returns root's Python, and the reason why the sandbox is missing.
 * @throws InterpreterMissingError.
 */
export async function findAnyPython(
  search: Parameters<typeof findPython>[0],
): Promise<{ python: FoundPython; lack?: NoSandboxError }> {
  try {
    return { python: await findPython(search) };
  } catch (error) {
    if (!(error instanceof InterpreterMissingError) || search.uid === undefined) throw error;
    const python = await findPython({ ...search, uid: undefined });
    const advice = 'install a Python that all users can run';
    return { python, lack: new NoSandboxError('auto', [`only root can run ${python.path}`], advice) };
  }
}

/** A node without slots only parses scripts, which runs none of their code. It still uses a sandbox that works. */
export const isSandboxOptional = ({ DAS_SLOTS, DAS_SANDBOX }: ExecutorConfig): boolean =>
  DAS_SLOTS === 0 && DAS_SANDBOX === 'auto';

/** A node with slots and without a sandbox still runs the jobs of its extension. A mode that the operator has chosen must work. */
export const mayLackSandbox = ({ DAS_SLOTS, DAS_SANDBOX }: ExecutorConfig): boolean =>
  DAS_SLOTS > 0 && DAS_SANDBOX === 'auto';

/** Scripts can use only environments that they can read in the sandbox, or that the node permits for `--read`. */
export function createVenvFinder(
  { launcher, readable, layer }: Sandbox,
  folders: FolderAccess,
  config: ExecutorConfig,
): FindVenvStart {
  return async (folder) => {
    // Any user may have created the Python of an environment, so it must not run without a sandbox unless the operator has chosen that.
    if (layer === 'none' && isSandboxOptional(config)) {
      const message = `this node has no sandbox in which the Python of ${folder} could parse the script`;
      throw new NodeIncompatibleError('VENV_UNAVAILABLE', message, 'submit the job while a node with a sandbox runs');
    }
    const venv = await findPermittedVenv(folder, readable, folders);
    return { launcher: withVenvFolders(launcher, venv, folders), runtime: new VenvRuntime(venv) };
  };
}

export async function openSandboxFor(
  context: WorkersContext,
  config: ExecutorConfig,
  root: string,
  python: FoundPython,
  start: Omit<StartOptions, 'launcher'>,
): Promise<NodeSandbox> {
  const { DAS_SANDBOX: choice, DAS_SCRIPT_READ_PATHS: readable, DAS_SCRIPT_WRITE_PATHS: writable } = config;
  const codeRoot = getCodeCacheFolder(config, context.node);
  await mkdir(codeRoot, { recursive: true, mode: 0o711 });
  return openSandbox({
    choice,
    isOptional: isSandboxOptional(config),
    isPod: isInPod(context.env),
    python,
    loadModules: getWorkerModules,
    root,
    codeRoot,
    clock: context.clock,
    shared: { readable, writable },
    probe: (launcher) => probeWorker({ ...start, launcher }),
  }).catch((error: unknown) => {
    if (error instanceof NoSandboxError && mayLackSandbox(config)) return createMissingSandbox(error, config);
    throw error;
  });
}

export function logSandbox(
  { log }: WorkersContext,
  sandbox: Sandbox,
  warning: string | undefined,
  about: Record<string, unknown>,
): void {
  const fields = { ...about, sandbox: sandbox.layer, refused: sandbox.refused };
  if (warning === undefined) log.info(fields, 'executor starts workers');
  else log.warn(fields, warning);
}

/** Returns why scripts do not run in the complete sandbox. Returns undefined if they do. */
export function describeWeakSandbox({ layer, lacksProc, refused, advice, refusal }: NodeSandbox): string | undefined {
  if (refusal) return `sandbox jobs are refused, because ${refusal.message}. To change this, ${advice}`;
  if (lacksProc)
    return `the sandbox has no /proc, so <(…), /dev/stdout and Java fail in it, and results can be wrong. To change this, ${advice}`;
  if (layer === 'bwrap') return undefined;
  if (layer === 'none') return 'scripts run without a sandbox (DAS_SANDBOX=none)';
  if (refused.length === 0) return 'scripts run in the weaker sandbox landlock (DAS_SANDBOX=landlock)';
  const change = advice === undefined ? '' : `; to use bubblewrap: ${advice}`;
  return `scripts run in the weaker sandbox landlock, because bubblewrap does not work: ${refused.join('; ')}${change}`;
}
