import { freemem } from 'node:os';
import process from 'node:process';
import { type Clock, type NodeId, getErrorMessage } from '@das/kernel';
import { CLOCK, ENVIRONMENT, type Env, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import {
  DirectLauncher,
  ForkServerLauncher,
  type FoundPython,
  type NodeLimits,
  Scratch,
  type ToolSandbox,
  WorkerReaper,
  findPython,
  getProbeUid,
} from '@das/sandbox';
import {
  NodeRuntime,
  PythonRuntime,
  type StartOptions,
  WorkerPool,
  WorkerPools,
  UnsandboxedPool,
  UnsandboxedRuntimes,
  findNode,
  getWorkerModules,
  precompileWorkerModules,
} from '@das/workers';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { ExecutorSettings, getScratchFolder } from '../config.js';
import type { FolderAccess } from '../folders/folder-access.js';
import { openGpus, readNodeLimits } from './node-limits.js';
import {
  type NodeSandbox,
  createMissingSandbox,
  createVenvFinder,
  describeWeakSandbox,
  findAnyPython,
  isSandboxOptional,
  logSandbox,
  mayLackSandbox,
  openSandboxFor,
} from './node-sandbox.js';
import { checkSharedFolders, openFolderAccess } from './shared-folders.js';
import { VariablesService } from './variables.service.js';

/** The options that all workers of the node have. */
type SharedStart = Omit<StartOptions & ToolSandbox, 'launcher' | 'runtime'> & {
  gpus: Awaited<ReturnType<typeof openGpus>>;
};

/**
 * Runs the scripts of this node: a pool of workers for each runtime, in the strongest sandbox that works here. {@link onModuleInit} sets
 * the fields, so the constructors of other providers must not read them.
 */
@Injectable()
export class WorkersService implements OnModuleInit {
  /** The limits of this node. No job can exceed them. */
  limits!: NodeLimits;
  pools!: WorkerPools;
  sandbox!: NodeSandbox;
  /** The interpreter for Python scripts. */
  python!: FoundPython;
  folders!: FolderAccess;
  /** Confines the programs that the node runs for a job, such as pip. */
  tools!: ToolSandbox;
  /** Why scripts do not run in the strongest sandbox. Undefined if they do, or if the node needs none. */
  sandboxWarning: string | undefined;
  readonly slots: number;
  /** Every job can write to some folders of the node. */
  readonly sharesWritable: boolean;
  /** The directory for the private folders of workers. */
  readonly #folder: string;
  #reaper: WorkerReaper | undefined;
  /** Forks the workers of local commands. */
  #forkServer: ForkServerLauncher | undefined;

  constructor(
    @Inject(NODE_ID) readonly node: NodeId,
    @Inject(CLOCK) readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    @Inject(LOGGER) readonly log: Logger,
    @Inject(ENVIRONMENT) readonly env: Env,
    private readonly settings: ExecutorSettings,
    private readonly variables: VariablesService,
  ) {
    this.slots = settings.DAS_SLOTS;
    this.sharesWritable = settings.DAS_SCRIPT_WRITE_PATHS.length > 0;
    this.#folder = getScratchFolder(settings, node);
  }

  /**
   * Finds the sandbox that works here. With `DAS_SANDBOX_START=lazy`, only the reaper runs afterwards.
   * @throws StartError, ConfigError, InterpreterMissingError, NoSandboxError, NotStartedError. {@link close} then ends what has started.
   */
  async onModuleInit(): Promise<void> {
    const { clock, env, settings } = this;
    // A missing variable is reported before any process has started.
    this.variables.load();
    const uid = process.getuid?.() === 0 ? getProbeUid(settings.DAS_SCRIPT_UID_BASE) : undefined;
    const search = { chosen: settings.DAS_PYTHON, path: env.PATH, uid, clock };
    const { python, lack } = mayLackSandbox(settings)
      ? await findAnyPython(search)
      : { python: await findPython(search) };
    this.python = python;
    checkSharedFolders(settings, env, this.node, python.prefixes);
    const [nodeJs] = await Promise.all([findNode({ uid, clock }), precompileWorkerModules(python.path)]);
    const start = await this.#openScratch();
    const forPython = { ...start, runtime: new PythonRuntime(python.path) };
    this.sandbox = lack
      ? createMissingSandbox(lack, settings)
      : await openSandboxFor(this, settings, this.#folder, python, forPython);
    this.sandboxWarning = isSandboxOptional(settings) ? undefined : describeWeakSandbox(this.sandbox);
    // A node without slots needs a worker to parse scripts.
    const slots = Math.max(1, this.slots);
    logSandbox(this, this.sandbox, this.sandboxWarning, {
      python: python.path,
      version: python.version,
      slots,
      ...nodeJs,
    });
    this.folders = await openFolderAccess(settings, env, this.node, this.sandbox.layer);
    this.tools = { ...start, launcher: this.sandbox.launcher };
    this.pools = this.#createPools({ ...forPython, slots }, nodeJs);
  }

  /** Opens the folder of the workers, and starts the process that cleans up after them. */
  async #openScratch(): Promise<SharedStart> {
    const { clock, createId, log, settings } = this;
    const gpus = await openGpus(this);
    const scratch = new Scratch(this.#folder, (err) => log.warn({ err }, err.message));
    await scratch.open();
    const onUnbounded = (reason: readonly string[]): void =>
      log.warn({ reason }, `control groups do not limit all processes of workers: ${reason.join('; ')}`);
    const onFault = (error: unknown): void =>
      log.error({ err: error }, `a worker cannot be started: ${getErrorMessage(error)}`);
    this.#reaper = new WorkerReaper(this.python.path, settings.DAS_SCRIPT_UID_BASE, this.#folder, {
      clock,
      onUnbounded,
    });
    this.limits = readNodeLimits(settings, this.#folder);
    return { clock, createId, reaper: this.#reaper, scratch, onFault, gpus, limits: this.limits };
  }

  #createPools(
    forPython: SharedStart & Pick<StartOptions, 'runtime'> & { slots: number },
    nodeJs: Awaited<ReturnType<typeof findNode>>,
  ): WorkerPools {
    const { clock, settings, python, sandbox } = this;
    const { runtime, ...start } = forPython;
    const { launcher, refusal } = sandbox;
    const pool = new WorkerPool({ ...start, runtime, launcher });
    const forNode = new WorkerPool({ ...start, runtime: new NodeRuntime(nodeJs.path), launcher, atRest: 1 });
    const families = [
      { languages: ['python', 'command'], pool },
      { languages: ['javascript'], pool: forNode, missing: nodeJs.missing },
    ] as const;
    this.#forkServer = new ForkServerLauncher({
      interpreter: python.path,
      loadModules: getWorkerModules,
      root: this.#folder,
      clock,
    });
    const withoutSandbox = {
      ...start,
      launcher: process.platform === 'linux' ? this.#forkServer : new DirectLauncher(),
    };
    const unsandboxed = new UnsandboxedPool(withoutSandbox, new UnsandboxedRuntimes(python));
    const findVenv = createVenvFinder(sandbox, this.folders, settings);
    const totalBytes = this.limits.total.memoryBytes;
    const memory = { clock, reaper: start.reaper, totalBytes, readAvailableBytes: freemem };
    const pools = new WorkerPools(families, findVenv, unsandboxed, memory, start.gpus.all.length, refusal);
    if (settings.DAS_SANDBOX_START === 'eager' && this.slots > 0 && !refusal) pool.warmSandboxes();
    return pools;
  }

  /** Resolves when all workers and their child processes have exited. After a failed start, some fields are not set. */
  async close(): Promise<void> {
    await this.pools?.close();
    await Promise.all([this.sandbox?.close(), this.#forkServer?.close()]);
    await this.#reaper?.close();
  }
}
