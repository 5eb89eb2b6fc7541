import { mkdir } from 'node:fs/promises';
import process from 'node:process';
import {
  DirectLauncher,
  ForkServerLauncher,
  type FoundPython,
  NoSandboxError,
  type Sandbox,
  Scratch,
  type ToolSandbox,
  WorkerReaper,
  findPython,
  openSandbox,
  getProbeUid,
} from '@das/sandbox';
import {
  WorkspacePool,
  WorkspaceRuntimes,
  NodeIncompatibleError,
  NodeRuntime,
  PythonRuntime,
  type StartOptions,
  type FindVenvStart,
  VenvRuntime,
  WorkerPool,
  WorkerPools,
  findNode,
  precompileWorkerModules,
  probeWorker,
  getWorkerModules,
} from '@das/workers';
import type { CgroupLimit } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { type ServiceContext, isInPod } from '@das/platform';
import { type ExecutorConfig, getCodeCacheFolder } from '../config.js';
import type { FolderAccess } from '../folders/folder-access.js';
import { findPermittedVenv, withVenvFolders } from '../folders/venv-access.js';
import { openGpus, readNodeLimits } from './node-limits.js';
import { checkSharedFolders, openFolderAccess } from './shared-folders.js';
import { type NodeSandbox, createMissingSandbox, findAnyPython } from './missing-sandbox.js';

type WorkersContext = Pick<ServiceContext, 'node' | 'clock' | 'env' | 'createId' | 'log'>;

/** Runs the scripts of this node: a pool of workers for each runtime, in the strongest sandbox that works here. */
export class ScriptWorkers {
  private constructor(
    readonly pools: WorkerPools,
    readonly sandbox: NodeSandbox,
    /** The interpreter for Python scripts. */
    readonly python: FoundPython,
    readonly folders: FolderAccess,
    /** Confines the programs that the node runs for a job, such as pip. */
    readonly tools: ToolSandbox,
    /** Why scripts do not run in the strongest sandbox. Undefined if they do, or if the node needs none. */
    readonly sandboxWarning: string | undefined,
    /** Forks the workers of local commands. */
    private readonly forkServer: ForkServerLauncher,
  ) {}

  /**
   * Finds the sandbox that works here. With `DAS_SANDBOX_START=lazy`, only the reaper runs afterwards. `folder` is the directory for the private folders of workers.
   * @throws ConfigError, InterpreterMissingError, NoSandboxError, NotStartedError. After these errors, no process is left running.
   */
  static async open(context: WorkersContext, config: ExecutorConfig, folder: string): Promise<ScriptWorkers> {
    const { clock, env, createId, log } = context;
    const { DAS_PYTHON: chosen, DAS_SCRIPT_UID_BASE: base } = config;
    // A node without slots needs a worker to parse scripts.
    const slots = Math.max(1, config.DAS_SLOTS);
    const uid = process.getuid?.() === 0 ? getProbeUid(base) : undefined;
    const search = { chosen, path: env.PATH, uid, clock };
    const { python, lack } = mayLackSandbox(config)
      ? await findAnyPython(search)
      : { python: await findPython(search) };
    checkSharedFolders(config, env, context.node, python.prefixes);
    const [node] = await Promise.all([findNode({ uid, clock }), precompileWorkerModules(python.path)]);
    const gpus = await openGpus(context);
    const scratch = new Scratch(folder, (err) => log.warn({ err }, err.message));
    await scratch.open();
    const onUnbounded = (reason: readonly string[]): void =>
      log.warn({ reason }, `control groups do not limit all processes of workers: ${reason.join('; ')}`);
    const reaper = new WorkerReaper(python.path, base, folder, { clock, onUnbounded });
    const onFault = (error: unknown): void =>
      log.error({ err: error }, `a worker cannot be started: ${getErrorMessage(error)}`);
    try {
      const start = { clock, createId, reaper, scratch, onFault, gpus, limits: readNodeLimits(config, folder) };
      const forPython = { ...start, runtime: new PythonRuntime(python.path) };
      const sandbox = lack
        ? createMissingSandbox(lack, config)
        : await openSandboxFor(context, config, folder, python, forPython);
      const warning = isSandboxOptional(config) ? undefined : describeWeakSandbox(sandbox);
      logSandbox(context, sandbox, warning, { python: python.path, version: python.version, slots, ...node });
      const { launcher } = sandbox;
      const folders = await openFolderAccess(config, env, context.node, sandbox.layer);
      const pool = new WorkerPool({ ...forPython, launcher, slots });
      const forNode = { ...start, runtime: new NodeRuntime(node.path), launcher, slots, atRest: 1 };
      const families = [
        { languages: ['python', 'command'], pool },
        { languages: ['javascript'], pool: new WorkerPool(forNode), missing: node.missing },
      ] as const;
      const forkServer = new ForkServerLauncher({
        interpreter: python.path,
        loadModules: getWorkerModules,
        root: folder,
        clock,
      });
      const withoutSandbox = {
        ...start,
        slots,
        launcher: process.platform === 'linux' ? forkServer : new DirectLauncher(),
      };
      const pools = new WorkerPools(
        families,
        createVenvFinder(sandbox, folders, config),
        new WorkspacePool(withoutSandbox, new WorkspaceRuntimes(python)),
        gpus.all.length,
        sandbox.refusal,
      );
      if (config.DAS_SANDBOX_START === 'eager' && config.DAS_SLOTS > 0 && !sandbox.refusal) pool.warmSandboxes();
      return new ScriptWorkers(pools, sandbox, python, folders, { ...start, launcher }, warning, forkServer);
    } catch (error) {
      await reaper.close();
      throw error;
    }
  }

  /** The resources, such as memory, for which each worker has a limit in its cgroup. Undefined until the reaper has reported them. */
  get cgroupLimits(): readonly CgroupLimit[] | undefined {
    return this.tools.reaper.cgroupLimits;
  }

  /** Resolves when all workers and their child processes have exited. */
  async close(): Promise<void> {
    await this.pools.close();
    await Promise.all([this.sandbox.close(), this.forkServer.close()]);
    await this.tools.reaper.close();
  }
}

/** A node without slots only parses scripts, which runs none of their code. It still uses a sandbox that works. */
const isSandboxOptional = ({ DAS_SLOTS, DAS_SANDBOX }: ExecutorConfig): boolean =>
  DAS_SLOTS === 0 && DAS_SANDBOX === 'auto';

/** A node with slots and without a sandbox still runs workspace jobs. A mode that the operator has chosen must work. */
const mayLackSandbox = ({ DAS_SLOTS, DAS_SANDBOX }: ExecutorConfig): boolean => DAS_SLOTS > 0 && DAS_SANDBOX === 'auto';

/** Scripts can use only environments that they can read in the sandbox, or that the node permits for `--read`. */
function createVenvFinder(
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

async function openSandboxFor(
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

function logSandbox(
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
function describeWeakSandbox({ layer, lacksProc, refused, advice, refusal }: NodeSandbox): string | undefined {
  if (refusal) return `sandbox jobs are refused, because ${refusal.message}. To change this, ${advice}`;
  if (lacksProc)
    return `the sandbox has no /proc, so <(…), /dev/stdout and Java fail in it, and results can be wrong. To change this, ${advice}`;
  if (layer === 'bwrap') return undefined;
  if (layer === 'none') return 'scripts run without a sandbox (DAS_SANDBOX=none)';
  if (refused.length === 0) return 'scripts run in the weaker sandbox landlock (DAS_SANDBOX=landlock)';
  const change = advice === undefined ? '' : `; to use bubblewrap: ${advice}`;
  return `scripts run in the weaker sandbox landlock, because bubblewrap does not work: ${refused.join('; ')}${change}`;
}
