import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync } from 'node:fs';
import type { LocalReport } from '@das/contracts';
import { endProcess, hasExited } from '@das/cluster-home';
import { type Cancel, type Clock, DasError, type NodeId, getErrorMessage, redactUrls } from '@das/kernel';
import { CredentialError, formatProcessTitle, frozenAfterMs, watchChild, sleep, stopChild } from '@das/platform/basics';
import { type WatchOptions, openLog, planRestart, readLastLine } from '@das/embedded-servers';
import { noticeSchema } from './node-notices.js';
import type { StartStage } from './omitted-services.js';
import { ReadyProbe } from './ready-probe.js';

/**
 * Maximum time for a node to stop, apart from its wait for running items (ms). After that, it is killed. The time is long enough for its
 * services to close their connections and files.
 */
const stopWithinMs = 15_000;

export type NodeState = 'starting' | 'ready' | 'down' | 'stopped';

/** One node of a cluster. */
export interface NodeHandle {
  readonly name: NodeId;
  readonly state: NodeState;
  /** Process ID of the node. 0 if the node is not running. */
  readonly pid: number;
  /** Base URL of the REST API. Undefined until it is known. It does not change when the node restarts. */
  readonly rest: string | undefined;
  readonly logFile: string;
  /** The last report of the running process. */
  readonly report: LocalReport | undefined;
  /** Resolves if the credential of the node was revoked. The node then exits, and is not restarted. */
  readonly refusal: Promise<CredentialError>;
  /** Resolves with the reason if the node is idle or its time is over. The caller must then stop it. */
  readonly retirement: Promise<string>;
  /**
   * Sends the signal and resolves when the process has exited. The supervisor does not restart the node until {@link restart} is called.
   */
  kill(signal: NodeJS.Signals): Promise<void>;
  /**
   * Stops the node if it is running, without a wait for its items, and starts it again.
   * @throws Error with the reason if it does not become ready. After an error, the node is not running.
   */
  restart(): Promise<void>;
}

export interface NodeOptions extends WatchOptions {
  readonly name: NodeId;
  readonly program: string;
  /** Returns the environment for each start, because the addresses of the servers can change. */
  readonly createEnv: () => Readonly<Record<string, string | undefined>>;
  readonly logFile: string;
  /** The stage at which a start is complete. @default ready */
  readonly lastStage?: StartStage;
  /** The URL of the API, if it is known before the start. */
  readonly rest?: string | undefined;
  /** If true, a start may take any time, because an orchestrator watches it. */
  readonly isPatient?: boolean;
  /** Receives the addresses that the NATS servers have announced to the node. They are not validated. */
  readonly onBrokers?: (addresses: unknown) => void;
  /** Called when a process has exited without an orderly stop. `epoch` is that of its executor. */
  readonly onDeath?: (epoch: string) => void;
  /** For a node that has joined. `prepare` runs before each start, and renews the credential while `needsRenewal` is true. */
  readonly joined?: { prepare(): Promise<void>; needsRenewal(): boolean } | undefined;
}

/** Tells a node that Postgres runs. Stays pending if Postgres fails, because that is not a failure of the node. */
const announceDatabase = (child: ChildProcess, database: Promise<void>): Promise<void> =>
  new Promise((resolve) => {
    database.then(
      () => child.send({ kind: 'databaseStarted' }, () => resolve()),
      () => undefined,
    );
  });

/**
 * Runs one node as a child process. The node exits when the supervisor exits, even if the supervisor was killed with SIGKILL, because its
 * IPC channel to the supervisor is then closed.
 */
export class NodeProcess implements NodeHandle {
  state: NodeState = 'stopped';
  rest: string | undefined;
  #child: ChildProcess | undefined;
  #mustRun = false;
  #onRefused!: (error: CredentialError) => void;
  readonly refusal = new Promise<CredentialError>((resolve) => (this.#onRefused = resolve));
  #onRetired!: (reason: string) => void;
  readonly retirement = new Promise<string>((resolve) => (this.#onRetired = resolve));
  /** Why the last start has failed. Undefined after a successful one. */
  fault: string | undefined;
  report: LocalReport | undefined;
  /** The process ID of each service that has started. */
  services: Readonly<Record<string, number>> = {};
  /** Undefined until the database of the first start runs. */
  #probe: ReadyProbe | undefined;
  #failures = 0;
  #cancelRestartPause: Cancel = () => undefined;

  constructor(private readonly options: NodeOptions) {
    this.rest = options.rest;
  }

  get name(): NodeId {
    return this.options.name;
  }
  get logFile(): string {
    return this.options.logFile;
  }
  get pid(): number {
    return this.#child?.pid ?? 0;
  }
  /** The step that the first start of this node waits for. */
  get waitsFor(): string {
    if (this.#probe) return `a node of this machine (${this.name}: ${this.#probe.waitsFor})`;
    return this.#child ? 'Postgres' : `the credential of ${this.name}`;
  }

  /**
   * Starts the node and resolves when it is ready. If `database` is given, the node uses its database only after this promise has resolved.
   * If it rejects, the caller must stop the node.
   * @throws Error with the reason. After an error, no process is running.
   */
  async start(database?: Promise<void>): Promise<void> {
    this.#mustRun = true;
    try {
      await this.#startOnce(database);
    } catch (thrown) {
      await this.kill('SIGKILL');
      if (thrown instanceof CredentialError) throw thrown;
      throw new Error(`${this.name} did not start: ${getErrorMessage(thrown)}`, { cause: thrown });
    }
  }

  /** Starts the node, and repeats a start that fails. Resolves when the node is ready or was stopped. `onFailure` is called at most once. */
  async startUntilReady(onFailure: () => void): Promise<void> {
    this.#mustRun = true;
    await this.#startOnce().catch((thrown: unknown) => {
      if (!this.#mustRun) return;
      this.options.note(`${this.name} did not start, and tries again: ${getErrorMessage(thrown)}`);
      this.#child?.kill('SIGKILL');
      onFailure();
      return this.#restartUntilReady(0);
    });
  }

  /** Stops the node. Its running items with effects may finish until `interrupt`, if that is given. Can be called more than once. */
  async stop(interrupt?: AbortSignal): Promise<void> {
    await this.#end((child, limit) =>
      stopChild(child, { ...limit, interrupt, isFinishing: () => !!this.report?.stopNote }),
    );
    this.#setState('stopped');
  }

  async kill(signal: NodeJS.Signals): Promise<void> {
    if (signal === 'SIGTERM') await this.stop(new AbortController().signal);
    else await this.#end((child, limit) => endProcess(child, signal, limit));
    this.#setState('down');
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  /** Asks the process to stop. It is then started again, until it is ready. */
  requestRestart(): void {
    this.#child?.kill('SIGTERM');
  }

  async #prepare(): Promise<void> {
    await this.options.joined?.prepare().catch((thrown: unknown) => {
      const message = [getErrorMessage(thrown), thrown instanceof DasError && thrown.hint].filter(Boolean).join('; ');
      this.#saveFault(message);
      throw thrown instanceof CredentialError ? this.#giveUp(message, thrown.refusal) : new Error(message);
    });
    if (!this.#mustRun) throw new Error('it was stopped');
  }

  async #startOnce(database?: Promise<void>): Promise<void> {
    const { clock, joined, isPatient } = this.options;
    this.#setState('starting');
    if (joined) await this.#prepare();
    const child = this.#spawn(database ? ['--wait-for-database'] : []);
    const failed = new Promise<never>((_, reject) => {
      child.once('error', reject);
      child.once('exit', (code, signal) =>
        reject(new Error(readLastLine(this.logFile) ?? `it exited (${code ?? signal})`)),
      );
    });
    const started = Promise.race([this.#waitForStart(child), failed]);
    // Postgres has its own time limit, so the time of the node begins when Postgres runs.
    if (database) await Promise.race([announceDatabase(child, database), started.then(() => failed)]);
    const probe = new ReadyProbe(clock, (message) => {
      if (isPatient) this.options.note(`${this.name} is ${message}; still waiting (log: ${this.logFile})`);
      else child.emit('error', new Error(message));
    });
    this.#probe = probe;
    try {
      await Promise.race([started.then(() => this.#waitUntilReady(probe)), failed]);
      this.fault = undefined;
    } catch (thrown) {
      this.#saveFault(getErrorMessage(thrown));
      throw thrown;
    } finally {
      probe.stop();
    }
    const readyAt = clock.monotonic();
    child.once('exit', (code, signal) => this.#onExit(clock.monotonic() - readyAt, code ?? signal));
    if (this.options.revive) watchChild(child, clock, () => this.#killFrozen(child));
    this.#setState('ready');
  }

  /** Kills a node that does not reply. Its exit counts as unexpected, so the node is restarted. */
  #killFrozen(child: ChildProcess): void {
    this.options.note(`${this.name} has not replied for ${frozenAfterMs / 1000} s; killing it`);
    child.kill('SIGKILL');
  }

  #spawn(args: readonly string[]): ChildProcess {
    const { program, createEnv } = this.options;
    const log = openLog(this.logFile);
    try {
      // The node gets its own process group, so Ctrl-C in the terminal reaches only the supervisor. The supervisor then stops all processes
      // in the right order.
      const child = spawn(process.execPath, [program, ...args], {
        argv0: formatProcessTitle('node', this.name),
        detached: true,
        stdio: ['ignore', log, log, 'ipc'],
        env: { ...createEnv(), ...(this.rest === undefined ? {} : { DAS_REST_PORT: new URL(this.rest).port }) },
      });
      child.once('exit', (code) => {
        if (this.#child === child) {
          if (code !== 0 && this.report?.epoch !== undefined) this.options.onDeath?.(this.report.epoch);
          this.#child = undefined;
          this.report = undefined;
          this.services = {};
        }
      });
      this.#child = child;
      this.options.onChange();
      return child;
    } finally {
      closeSync(log);
    }
  }

  #waitForStart(child: ChildProcess): Promise<void> {
    return new Promise((resolve, reject) => {
      child.on('message', (message) => {
        const notice = noticeSchema.safeParse(message);
        if (!notice.success) return;
        if (notice.data.kind === 'brokers') return this.options.onBrokers?.(notice.data.addresses);
        if (notice.data.kind === 'report') return this.#save({ report: notice.data.report });
        if (notice.data.kind === 'services') return this.#save({ services: { ...this.services, ...notice.data.pids } });
        if (notice.data.kind === 'progress') return this.#probe?.recordProgress(notice.data.message);
        if (notice.data.kind === 'retired') return this.#onRetired(notice.data.message);
        if (notice.data.kind === 'failed') {
          const isFinal = notice.data.isFinal && !this.options.joined?.needsRenewal();
          return reject(
            isFinal ? this.#giveUp(notice.data.message, notice.data.refusal) : new Error(notice.data.message),
          );
        }
        if (notice.data.kind === 'started') this.rest = notice.data.rest ?? this.rest;
        if (notice.data.kind === 'started' || this.options.lastStage === 'configured') resolve();
      });
    });
  }

  #saveFault(message: string): void {
    this.fault = redactUrls(message);
    if (this.#mustRun) this.options.onChange();
  }

  #save(facts: Partial<Pick<NodeProcess, 'report' | 'services'>>): void {
    const { stopNote } = facts.report ?? {};
    if (stopNote !== undefined && stopNote !== this.report?.stopNote) this.options.note(`${this.name} ${stopNote}`);
    Object.assign(this, facts);
    // A message can arrive after the stop, when the state file is already removed.
    if (this.#mustRun || this.#child !== undefined) this.options.onChange();
  }

  #giveUp(message: string, refusal?: CredentialError['refusal']): CredentialError {
    const error = new CredentialError(message, { refusal });
    void this.kill('SIGKILL').then(() => this.#onRefused(error));
    return error;
  }

  async #waitUntilReady(probe: ReadyProbe): Promise<void> {
    const { lastStage = 'ready' } = this.options;
    if (this.rest !== undefined && lastStage === 'ready') await probe.waitUntilReady(this.rest);
  }

  #onExit(livedMs: number, exit: number | string | null): void {
    if (!this.#mustRun) return;
    const { revive, note } = this.options;
    this.#setState('down');
    // A node exits with 0 only after a signal to stop, which `das cluster restart` sends.
    const how = exit === 0 ? 'was stopped by a signal' : `exited unexpectedly (${exit ?? 'unknown'})`;
    note(`${this.name} ${how}${revive ? '; restarting it' : ''}`);
    if (revive) void this.#restartUntilReady(exit === 0 ? Infinity : livedMs);
  }

  async #restartUntilReady(livedMs: number): Promise<void> {
    const { clock, note } = this.options;
    for (let lived = livedMs; this.#mustRun; lived = 0) {
      const { failures, pauseMs } = planRestart(this.#failures, lived);
      this.#failures = failures;
      await Promise.race([sleep(clock, pauseMs), new Promise<void>((resolve) => (this.#cancelRestartPause = resolve))]);
      if (!this.#mustRun) return;
      const fault = await this.#startOnce().then(() => undefined, getErrorMessage);
      if (fault === undefined) return note(`${this.name} is running again`);
      note(`${this.name} did not restart: ${fault}`);
      this.#child?.kill('SIGKILL');
    }
  }

  async #end(end: (child: ChildProcess, limit: { clock: Clock; withinMs: number }) => Promise<void>): Promise<void> {
    this.#mustRun = false;
    this.#cancelRestartPause();
    const child = this.#child;
    if (child?.pid !== undefined && !hasExited(child))
      await end(child, { clock: this.options.clock, withinMs: stopWithinMs });
  }

  #setState(state: NodeState): void {
    this.state = state;
    this.options.onChange();
  }
}
