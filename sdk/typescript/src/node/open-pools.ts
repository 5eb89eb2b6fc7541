import { createHash } from 'node:crypto';
import { basename, relative } from 'node:path';
import type { Connection } from '../connection.js';
import { type Launch, type StartedJob, isUrl } from '../launcher.js';
import { openInput } from '../map.js';
import { Dispatcher } from '../pool/dispatcher.js';
import type { OpenPool } from '../pool/caller.js';
import { type LaunchJob, PoolJobs } from '../pool/pool-jobs.js';
import { PoolQuotas, type QuotaOptions } from '../pool/pool-quotas.js';
import type { SessionContext } from '../pool/wire.js';
import { type PoolSource, createWorkerScript } from '../pool/worker-script.js';
import type { PoolOptions } from '../types.js';
import { findModuleFile } from './module-file.js';
import type { NodeLauncher } from './node-launcher.js';
import { readProcessContext } from './process-context.js';
import { selectVariables } from './sent-variables.js';

type PoolLaunch = Pick<Launch, 'code' | 'options'>;

/** The pools of one client. */
export class OpenPools {
  readonly #all = new Set<Dispatcher>();
  #isClosed = false;

  constructor(
    private readonly connection: Connection,
    private readonly launcher: NodeLauncher,
  ) {}

  /** @throws TypeError if the module does not exist, or the function has no source; AbortError if the client is closed. */
  open(given: PoolSource | URL | string, options: PoolOptions): OpenPool {
    if (this.#isClosed) throw new DOMException('the client is closed', 'AbortError');
    const source = typeof given === 'object' && !isUrl(given) ? given : { file: findModuleFile(given) };
    const processContext = readProcessContext();
    const secrets = selectVariables(options.env, processContext).values;
    const common = describePool(source, options);
    const identity = options.name ?? identifySource(source, processContext.folder);
    const quotas = new PoolQuotas(identity, options);
    const startSession = async (signal: AbortSignal, tenant: string | undefined): Promise<StartedJob> => {
      const launch = describeSession(common, quotas.describeSession(tenant));
      return { ...(await this.launcher.launch(launch, processContext, signal)), secrets };
    };
    const pool = new Dispatcher(
      this.connection,
      startSession,
      { ...options, name: common.options.name, hasModule: 'file' in source },
      this.launcher.warn,
    );
    if (this.#all.size === 0) process.on('beforeExit', this.#endSessions);
    this.#all.add(pool);
    void pool.closed.then(() => this.#forget(pool));
    const launchJob: LaunchJob = ({ options: own, ...input }, signal) => {
      const job: Launch = {
        ...common,
        options: { ...common.options, ...own, ...quotas.describeJob(own) },
        ...input,
        lifetime: 'detached',
      };
      return this.launcher.launch(job, processContext, signal);
    };
    const submitter = new PoolJobs(this.connection, launchJob, identity, 'file' in source);
    // A submission that has begun can still need the packed code.
    void pool.closed.then(() => submitter.close()).then(() => this.launcher.forget(common.code));
    return { caller: pool, submitter };
  }

  /** Lets all unsettled calls fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#all].map((pool) => pool.close(0)));
  }

  /** A program that just ends still shows the last output of its calls, and its jobs succeed instead of being cancelled. */
  readonly #endSessions = (): void => {
    for (const pool of this.#all) void pool.endSessions();
  };

  #forget(pool: Dispatcher): void {
    this.#all.delete(pool);
    if (this.#all.size === 0) process.off('beforeExit', this.#endSessions);
  }
}

/** A deployment can move the application to another folder. A function has nothing but its text, because many have the same name. */
function identifySource(source: PoolSource, folder: string): string {
  if ('function' in source) return createHash('sha256').update(String(source.function)).digest('hex');
  return source.nestModule?.name ?? relative(folder, source.file);
}

/** Returns what the sessions and the jobs of a pool have in common. It includes all of the worker key, so they can share their workers. */
function describePool(source: PoolSource, pool: PoolOptions): PoolLaunch {
  const { maxQueue: _, rate: __, quotas: ___, perTenant: ____, ...given } = pool;
  const options = {
    name: 'file' in source ? basename(source.file) : source.function.name || 'pool',
    // Without this, more workers than slots cause a note with advice for `das run`.
    itemsPerSlot: 1,
    ...given,
    // Short calls can print all the lines that an attempt may have within one second.
    limits: { logLinesPerSecond: 20_000, ...given.limits },
    speculativeAttempts: false,
  };
  return { code: createWorkerScript(source), options };
}

function describeSession({ code, options: { retries = 0, ...common } }: PoolLaunch, quotas: QuotaOptions): Launch {
  const options = {
    ...common,
    ...quotas,
    retries,
    // The exception of the last try becomes the result of the call, so the script needs this number too.
    context: { poolSession: { retries } } satisfies SessionContext,
    tolerate: '100%',
    // The items of another token could forge the outcomes of this pool.
    input: { open: { ...openInput, exclusive: true } },
    keep: false,
  };
  return { code, options, lifetime: 'session' };
}
