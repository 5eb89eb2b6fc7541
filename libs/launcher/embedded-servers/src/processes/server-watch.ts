import { type ServerName, getServerLog, identify, serverKinds } from '@das/cluster-home';
import type { Cancel, Clock } from '@das/kernel';
import { StartError } from '@das/platform/basics';
import { planRestart } from '../core/backoff.js';
import { readLastLine } from './log-file.js';

const checkIntervalMs = 1_000;
/** Number of early exits in a row after which a server is considered unable to start. */
const failedStartsMax = 3;

/** A server that the cluster started, such as NATS or Postgres. */
export interface Server {
  /** URL of the server. It can contain a secret, so never log it. */
  readonly url: string;
  readonly port: number;
  /** Process ID. It changes with a restart. Undefined while the server is not running. */
  readonly pid: number | undefined;
  /** Stops the server and resolves when it has exited. Can be called more than once. */
  stop(): Promise<void>;
  /** Kills the server with SIGKILL, like a power failure. */
  kill(): Promise<void>;
  /** Stops the server if it is running, and starts it again with the same port and files. */
  restart(): Promise<void>;
}

/** Options for the supervision of a server or a node. */
export interface WatchOptions {
  readonly clock: Clock;
  /** Whether the process is restarted if it exits unexpectedly. */
  readonly revive: boolean;
  /** Called when the process ID changes, and for a node also when its state or its URL changes. */
  readonly onChange: () => void;
  /** Receives messages for the user, for example that the process exited or runs again. */
  readonly note: (message: string) => void;
  /** Called if a server has exited soon after several starts in a row. It is still restarted. */
  readonly onCannotStart?: (error: StartError) => void;
}

/** Restarts a server if it exits unexpectedly. A server that was stopped or killed through this object is not restarted. */
export class WatchedServer implements Server {
  #mustRun = true;
  #busy = false;
  #stopped = false;
  #failures = 0;
  #startedAt: number;
  #notBefore = 0;
  readonly #stopChecks: Cancel;

  constructor(
    readonly name: string,
    private readonly inner: Server,
    private readonly options: WatchOptions,
    readonly logFile: string,
  ) {
    this.#startedAt = options.clock.monotonic();
    this.#stopChecks = options.revive
      ? options.clock.callEvery(checkIntervalMs, () => void this.#check())
      : () => undefined;
  }

  get url(): string {
    return this.inner.url;
  }
  get port(): number {
    return this.inner.port;
  }
  get pid(): number | undefined {
    return this.#mustRun ? this.inner.pid : undefined;
  }

  #createStartError(): StartError {
    const reason = readLastLine(this.logFile) ?? 'it exits without a message';
    return new StartError(`${this.name} cannot start: ${reason}`, {
      hint: `remove the cause that ${this.logFile} shows, and repeat the command`,
    });
  }

  async stop(): Promise<void> {
    this.#mustRun = false;
    this.#stopped = true;
    this.#stopChecks();
    await this.inner.stop();
  }
  async kill(): Promise<void> {
    this.#mustRun = false;
    await this.inner.kill();
    this.options.onChange();
  }
  /** Stops the server if it is running, and starts it again. If the start fails, the next periodic check tries again. */
  async restart(): Promise<void> {
    this.#mustRun = false;
    try {
      await this.inner.restart();
    } finally {
      this.#startedAt = this.options.clock.monotonic();
      this.#mustRun = !this.#stopped;
    }
    // `stop` was called during this restart, so the new process must be stopped, too.
    if (this.#stopped) return this.inner.stop();
    this.options.onChange();
  }

  async #check(): Promise<void> {
    const { clock, note } = this.options;
    const isRunning = (await identify(this.inner.pid ?? 0)) !== undefined;
    // `#mustRun` is read last, because the server can be stopped while its process is looked up.
    if (isRunning || this.#busy || !this.#mustRun) return;
    if (this.#notBefore === 0) {
      const { failures, pauseMs } = planRestart(this.#failures, clock.monotonic() - this.#startedAt);
      this.#failures = failures;
      this.#notBefore = clock.monotonic() + pauseMs;
      note(`${this.name} exited unexpectedly; restarting it; see ${this.logFile}`);
      if (failures === failedStartsMax) this.options.onCannotStart?.(this.#createStartError());
      // The old process ID can soon belong to another program, so the change is reported immediately.
      this.options.onChange();
    }
    if (clock.monotonic() < this.#notBefore) return;
    this.#busy = true;
    this.#notBefore = 0;
    await this.restart().catch((thrown: unknown) => note(`${this.name} did not restart: ${String(thrown)}`));
    this.#busy = false;
  }
}

/** Begins to watch a running server of a home. */
export const watchServer = (home: string, name: ServerName, server: Server, options: WatchOptions): WatchedServer =>
  new WatchedServer(serverKinds[name].title, server, options, getServerLog(home, name));
