import type { CgroupLimit } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, ENVIRONMENT, type Env, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import type { FoundPython, NodeLimits, ToolSandbox } from '@das/sandbox';
import type { WorkerPools } from '@das/workers';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { ExecutorSettings, getScratchFolder } from '../config.js';
import type { FolderAccess } from '../folders/folder-access.js';
import type { NodeSandbox } from './missing-sandbox.js';
import { readNodeLimits } from './node-limits.js';
import { ScriptWorkers } from './script-workers.js';
import { VariablesService } from './variables.service.js';

/**
 * Starts and stops the workers of this node. {@link ScriptWorkers} describes what the getters return. They throw until this module has
 * started, so the constructors of other providers must not use them.
 */
@Injectable()
export class WorkersService implements OnModuleInit {
  #workers: ScriptWorkers | undefined;
  #limits: NodeLimits | undefined;

  constructor(
    @Inject(NODE_ID) readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(ENVIRONMENT) private readonly env: Env,
    private readonly settings: ExecutorSettings,
    private readonly variables: VariablesService,
  ) {}

  /** @throws StartError; the errors of {@link ScriptWorkers.open}. */
  async onModuleInit(): Promise<void> {
    const { node, clock, createId, log, env, settings } = this;
    // A missing variable is reported before any process has started.
    this.variables.load();
    const folder = getScratchFolder(settings, node);
    this.#workers = await ScriptWorkers.open({ node, clock, createId, log, env }, settings, folder);
    this.#limits = readNodeLimits(settings, folder);
  }

  /** Resolves when all workers and their child processes have exited. */
  async close(): Promise<void> {
    await this.#workers?.close();
  }

  get slots(): number {
    return this.settings.DAS_SLOTS;
  }

  /** The limits of this node. No job can exceed them. */
  get limits(): NodeLimits {
    return requireStarted(this.#limits);
  }

  get pools(): WorkerPools {
    return requireStarted(this.#workers).pools;
  }

  get sandbox(): NodeSandbox {
    return requireStarted(this.#workers).sandbox;
  }

  get python(): FoundPython {
    return requireStarted(this.#workers).python;
  }

  get folders(): FolderAccess {
    return requireStarted(this.#workers).folders;
  }

  get tools(): ToolSandbox {
    return requireStarted(this.#workers).tools;
  }

  get sandboxWarning(): string | undefined {
    return requireStarted(this.#workers).sandboxWarning;
  }

  get cgroupLimits(): readonly CgroupLimit[] | undefined {
    return requireStarted(this.#workers).cgroupLimits;
  }
}

function requireStarted<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('the executor has not started');
  return value;
}
