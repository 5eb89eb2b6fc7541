import { isAbsolute } from 'node:path';
import { getJob, isJobEnded } from '@das/contracts';
import { type Cancel, type Clock, type JobId, type NodeId, withTimeout } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import {
  BUS,
  CLOCK,
  CommonSettings,
  loadSecretBox,
  ENVIRONMENT,
  type Env,
  LOGGER,
  type Logger,
  NEW_ID,
  NODE_ID,
} from '@das/platform';
import { LockClient, StoreClient } from '@das/store-client';
import { Flusher, ManifestFolder } from '@das/remote-execution';
import { Inject, Injectable } from '@nestjs/common';
import { openJobCode } from '../code/open-job-code.js';
import { type AskStore, DirectPages, FolderObjectStorage, ObjectClient, OutputStorage } from '@das/objects';
import { CommandClaims } from '../commands/command-claims.js';
import {
  ExecutorSettings,
  cacheBytesMax,
  getCommandFolder,
  getRemoteCacheFolder,
  getScratchFolder,
  isSshHost,
} from '../config.js';
import { ExtentCache } from '../remote/extent-cache.js';
import { moveOldCache } from '../remote/move-old-cache.js';
import { FileLink } from '../remote/file-link.js';
import { ApiRoutes, RendezvousDialer } from '../remote/dialer.js';
import { MountEnvironments } from '../environments/mount-environments.js';
import { chooseEnvironments } from '../environments/choose-environment.js';
import { ManifestChecker } from '../environments/manifest-checker.js';
import { readLogin } from '../environments/login-variables.js';
import { RemoteJobs } from '../environments/remote-jobs.js';
import { TransferEnvironments } from '../environments/transfer-environments.js';
import { Sandboxes } from '../environments/sandboxes.js';
import { SharedStorage } from '../environments/shared-storage.js';
import { Workspaces } from '../environments/workspaces.js';
import { InputFiles, connectForInput } from '../files/input-files.js';
import { FileSpool } from '../files/file-spool.js';
import { readNodeLimits } from '../workers/node-limits.js';
import { OutputBudget } from '../output/output.js';
import { StartTimes } from './start-times.js';
import { ScriptWorkers } from '../workers/script-workers.js';
import type { AttemptContext } from './attempt-context.js';
import { JobLogsService } from './job-logs.service.js';
import { ScriptVariables } from '../workers/script-variables.js';

/** Interval at which old claims of commands are deleted (ms). See {@link CommandClaims}. */
const claimsEveryMs = 3_600_000;
/** Time for which a stop waits for the last flush (ms). A slower flush continues without this process. */
const lastFlushMs = 3_000;

/** Opens and closes the resources that all attempts of this node share, mainly the workers and the code cache. */
@Injectable()
export class AttemptResourcesService {
  readonly #stopped = new AbortController();
  #workers: ScriptWorkers | undefined;
  #mounts: MountEnvironments | undefined;
  #context: AttemptContext | undefined;
  #cancelTimer: Cancel = () => undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(ENVIRONMENT) private readonly env: Env,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly settings: ExecutorSettings,
    private readonly common: CommonSettings,
    private readonly store: StoreClient,
    private readonly direct: DirectPages,
    private readonly locks: LockClient,
    private readonly logs: JobLogsService,
    private readonly fileSpool: FileSpool,
  ) {}

  /** The resources. Undefined while they are not open. */
  get opened(): AttemptContext | undefined {
    return this.#context;
  }

  /** @throws Error if {@link open} has not finished. */
  get context(): AttemptContext {
    if (this.#context === undefined) throw new Error('the executor has not started');
    return this.#context;
  }

  /** The resources, such as memory, for which each worker has a limit in its cgroup. Undefined until the reaper has reported them. */
  get cgroupLimits(): ScriptWorkers['cgroupLimits'] {
    return this.#workers?.cgroupLimits;
  }

  /** Why scripts do not run in the strongest sandbox. Undefined if they do. */
  get sandboxWarning(): string | undefined {
    return this.#workers?.sandboxWarning;
  }

  /**
   * Starts the workers. `onBufferChanged` is called when the buffer for output becomes full, and when it has space again.
   * @throws InterpreterMissingError, NoSandboxError. After these errors, no process is left running.
   */
  async open(onBufferChanged: (full: boolean) => void): Promise<AttemptContext> {
    const { node, clock, createId, log, env, settings, store, locks, logs } = this;
    const box = loadSecretBox(this.common);
    const variables = new ScriptVariables(settings.DAS_SCRIPT_ENV, env, box);
    const folder = getScratchFolder(settings, node);
    this.#workers = await ScriptWorkers.open({ node, clock, createId, log, env }, settings, folder);
    const { pools, python, sandbox } = this.#workers;
    const input = connectForInput({ clock, createId }, store, this.#stopped.signal, this.direct);
    // An SSH host is only borrowed, so it keeps no input of a job.
    const keepsObjects = !isSshHost(settings);
    const files = await InputFiles.open({ node, clock, createId, log }, settings, sandbox.layer, input, keepsObjects);
    const code = await openJobCode(
      { node, clock, createId, log },
      settings,
      this.#workers,
      store,
      { objects: input, files },
      this.#stopped.signal,
    );
    const ledger = new OutputBudget(settings.DAS_OUTPUT_BUFFER_BYTES_MAX, onBufferChanged);
    const limits = readNodeLimits(settings, folder);
    const claims = new CommandClaims(getCommandFolder(settings, node));
    claims.open();
    this.#cancelTimer = clock.callEvery(claimsEveryMs, () => void this.#deleteOldClaims(claims));
    this.#context = {
      node,
      createId,
      clock,
      pools,
      store,
      sandbox: sandbox.layer,
      python: python.version,
      limits,
      slots: settings.DAS_SLOTS,
      folders: this.#workers.folders,
      locks,
      starts: new StartTimes(store, clock),
      code,
      ledger,
      logs,
      fileSpool: this.fileSpool,
      ...this.#createEnvironments(this.#workers, variables, limits, box?.clusterId),
      claims,
      flusher: new Flusher((error) =>
        log.warn({ error }, 'files were not flushed; after a reboot, their items count as interrupted'),
      ),
      ...this.#connectStorage(),
    };
    return this.#context;
  }

  #createEnvironments(
    { folders, mountTemplate, sandbox, sandboxWarning }: ScriptWorkers,
    variables: ScriptVariables,
    limits: AttemptContext['limits'],
    cluster: string | undefined,
  ): Pick<AttemptContext, 'environments' | 'workspaces' | 'remoteJobs'> {
    const { node, clock, env, settings, logs } = this;
    const own = { node, limits, note: logs.note.bind(logs) };
    const warn = (job: JobId) => logs.note(job, 'proc', `on ${node}, ${sandboxWarning}`);
    const { refusal } = sandbox;
    const traits = { isSshHost: isSshHost(settings), hasSandbox: refusal === undefined };
    const sandboxes = refusal
      ? { open: () => Promise.reject(refusal) }
      : new Sandboxes(variables, folders, sandbox.lacksProc ? warn : undefined);
    const manifests = new ManifestFolder(env);
    const login = readLogin(env);
    const canMount = async (): Promise<boolean> => (await mounts.findObstacle()) === undefined;
    const workspaces = new Workspaces({
      ...own,
      env,
      clock,
      manifests,
      sharedStorage: new SharedStorage(login?.variables, canMount),
      checker: new ManifestChecker(manifests, cluster, clock),
    });
    const jobs = this.#createRemoteJobs();
    const mounts = new MountEnvironments({ ...own, clock, folders, jobs, template: mountTemplate });
    const transfers = new TransferEnvironments({ ...own, jobs, login });
    this.#mounts = mounts;
    return {
      environments: chooseEnvironments({ node, traits, sandboxes, workspaces, mounts, transfers }),
      workspaces,
      remoteJobs: jobs,
    };
  }

  #createRemoteJobs(): RemoteJobs {
    const { node, clock, settings, common } = this;
    const routes = new ApiRoutes(common.DAS_JOINED_URLS?.split(',') ?? [], common.DAS_TUNNEL_FOLDER);
    return new RemoteJobs({
      clock,
      createLink: (spec) => new FileLink(new RendezvousDialer(this.bus, routes, spec), clock),
      openCache: async () => {
        const folder = getRemoteCacheFolder(settings, node);
        await moveOldCache(folder);
        return ExtentCache.open(folder, cacheBytesMax.files, clock);
      },
      onForgotten: (job) => this.#mounts?.release(job),
    });
  }

  #connectStorage(): Pick<AttemptContext, 'objects' | 'outputStorage' | 'writePage'> {
    const ask: AskStore = (operation, body, raw) =>
      this.store.askUntilReply(operation, body, this.#stopped.signal, raw);
    const objects = new ObjectClient(ask, this.createId, this.direct);
    const { DAS_OBJECTS: where = '' } = this.settings;
    const folder = isAbsolute(where) ? new FolderObjectStorage(where) : undefined;
    return {
      objects,
      outputStorage: new OutputStorage(ask, this.createId, objects),
      writePage: folder?.tryPut.bind(folder),
    };
  }

  /**
   * Deletes the files with which this node claimed commands, if they are old and the job has ended. Does nothing while the store is
   * unavailable.
   */
  async #deleteOldClaims(claims: CommandClaims): Promise<void> {
    const hasEnded = async (job: JobId): Promise<boolean> => {
      const reply = await this.store.tryAsk(getJob, { job });
      return reply !== undefined && (reply.body.job === undefined || isJobEnded(reply.body.job.state));
    };
    try {
      await claims.deleteOld(this.clock.now(), hasEnded);
    } catch (error) {
      this.log.warn({ err: error }, 'old claims of commands could not be deleted; the next try is in an hour');
    }
  }

  /** Resolves when the logs are sent and all workers have exited. */
  async close(): Promise<void> {
    this.#stopped.abort();
    this.#cancelTimer();
    const closing = Promise.all([this.#context?.remoteJobs.close(), this.#mounts?.close()]);
    await this.logs.flush();
    await Promise.all([this.#workers?.close(), closing]);
    await this.#context?.code.jobBundles.close();
    await withTimeout(this.clock, lastFlushMs, Promise.resolve(this.#context?.flusher.close()), () => undefined);
  }
}
