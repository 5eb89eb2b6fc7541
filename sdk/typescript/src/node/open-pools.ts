import { basename } from 'node:path';
import type { Connection } from '../connection.js';
import { type Launch, type StartedJob, isUrl } from '../launcher.js';
import { openInput } from '../map.js';
import { Dispatcher } from '../pool/dispatcher.js';
import type { Caller } from '../pool/caller.js';
import { type PoolSource, createWorkerScript } from '../pool/worker-script.js';
import type { PoolOptions } from '../types.js';
import { findModuleFile } from './module-file.js';
import type { NodeLauncher } from './node-launcher.js';
import { findParentJob } from './parent-job.js';
import { type ProcessContext, readProcessContext, selectVariables } from './process-context.js';

/** The pools of one client. */
export class OpenPools {
  readonly #all = new Set<Dispatcher>();
  #isClosed = false;

  constructor(
    private readonly connection: Connection,
    private readonly launcher: NodeLauncher,
  ) {}

  /** @throws TypeError if the module does not exist, or the function has no source; AbortError if the client is closed. */
  open(given: PoolSource | URL | string, options: PoolOptions): Caller {
    if (this.#isClosed) throw new DOMException('the client is closed', 'AbortError');
    const source = typeof given === 'object' && !isUrl(given) ? given : { file: findModuleFile(given) };
    const processContext = readProcessContext();
    const secrets = selectVariables(options.env, processContext).values;
    const launch = describeSession(source, options);
    const pool = new Dispatcher(
      this.connection,
      async (signal) => ({ ...(await this.#startSession(launch, processContext, signal)), secrets }),
      options,
    );
    if (this.#all.size === 0) process.on('beforeExit', this.#endSessions);
    this.#all.add(pool);
    void pool.closed.then(() => this.#forget(pool));
    void pool.closed.then(() => this.launcher.forget(launch.code));
    return pool;
  }

  /** Lets all unsettled calls fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#all].map((pool) => pool.close(0)));
  }

  async #startSession(launch: Launch, processContext: ProcessContext, signal: AbortSignal): Promise<StartedJob> {
    const parent = findParentJob(processContext.variables);
    const options = { ...launch.options, ...parent.options };
    const job = await this.launcher.launch({ ...launch, options }, processContext, signal);
    return { ...job, hasFormerParent: parent.hasChanged };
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

function describeSession(source: PoolSource, { retries = 0, maxQueue: _, ...given }: PoolOptions): Launch {
  const options = {
    name: 'file' in source ? basename(source.file) : source.function.name || 'pool',
    // Without this, more workers than slots cause a note with advice for `das run`.
    itemsPerSlot: 1,
    ...given,
    // Short calls can print all the lines that an attempt may have within one second.
    limits: { logLinesPerSecond: 20_000, ...given.limits },
    // The cluster repeats a call whose worker has died. The script decides about exceptions, and reads the parameter for that.
    retries: Math.max(retries, 1),
    params: { retries },
    tolerate: '100%',
    speculativeAttempts: false,
    // The items of another token could forge the outcomes of this pool.
    input: { open: { ...openInput, exclusive: true } },
    keep: false,
  };
  return { code: createWorkerScript(source), options, lifetime: 'session' };
}
