import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Cancel, type Clock, getBackoffMs, succeeds } from '@das/kernel';
import { type Env, type ServiceName, CredentialError, frozenAfterMs, watchChild } from '@das/platform';
import { formatProcessTitle, stopChild } from '@das/platform/basics';
import { type Notice, notifySupervisor } from './control.js';

/** Pause before a service is restarted after its first crash (ms). The pause doubles with each further crash. */
const pauseFirstMs = 250;
const pauseMaxMs = 30_000;
/**
 * A service that runs for this time counts as healthy (ms). If it crashes later, the pause before its restart is {@link pauseFirstMs}
 * again.
 */
const healthyAfterMs = 60_000;
/** Maximum duration of an orderly stop (ms). After this time, the process is killed. */
const stopTimeoutMs = 10_000;

/** The argument that marks the process of one service. The name of the service follows it. */
export const serviceFlag = '--service';

export interface ServiceProcessOptions {
  readonly name: ServiceName;
  readonly program: string;
  readonly env: Env;
  readonly pidFile: string;
  readonly clock: Clock;
  /** Receives log messages. */
  readonly note: (message: string) => void;
  /** Called if the service cannot work again, because of the credential of the node. */
  readonly onRefused?: (error: CredentialError) => void;
}

/** Runs one service in its own process, and restarts it with increasing pauses if it exits unexpectedly. */
export class ServiceProcess {
  /** Base URL of the service's HTTP API. It stays the same after a restart. */
  rest: string | undefined;
  #child: ChildProcess | undefined;
  #isStopping = false;
  #failures = 0;
  #cancelRestart: Cancel = () => undefined;

  constructor(private readonly options: ServiceProcessOptions) {}

  get name(): ServiceName {
    return this.options.name;
  }

  /**
   * Starts the service. Resolves when it is running.
   * @throws Error with the reason that the service reported.
   */
  async start(): Promise<void> {
    const { clock, name } = this.options;
    const child = await this.#spawn();
    await new Promise<void>((resolve, reject) => {
      child.on('message', (notice: Notice) => {
        if (notice.kind === 'failed' && notice.isFinal)
          return this.options.onRefused?.(new CredentialError(notice.message, { refusal: notice.refusal }));
        if (notice.kind === 'failed') return reject(new Error(notice.message));
        if (['retired', 'progress', 'brokers', 'report', 'services'].includes(notice.kind))
          return void notifySupervisor(notice);
        if (notice.kind !== 'started') return;
        this.rest = notice.rest ?? this.rest;
        resolve();
      });
      child.once('error', (error) => reject(new Error(`${name}: ${error.message}`)));
      child.once('exit', (code, signal) => reject(new Error(`${name}: the process exited (${code ?? signal})`)));
    });
    const startedAt = clock.monotonic();
    if (child.exitCode !== null || child.signalCode !== null) this.#onExit(0);
    else child.once('exit', () => this.#onExit(clock.monotonic() - startedAt));
    watchChild(child, clock, () => {
      this.options.note(`${name} has not replied for ${frozenAfterMs / 1000} s, so it is killed`);
      child.kill('SIGKILL');
    });
  }

  /**
   * Stops the process with SIGTERM. If the process still runs after {@link stopTimeoutMs}, kills it with SIGKILL. Deletes the PID file in
   * all cases. Further calls have no effect. With `interrupt`, the service has time to finish its running work until that signal.
   */
  async stop(interrupt?: AbortSignal): Promise<void> {
    this.#isStopping = true;
    this.#cancelRestart();
    await this.#stopChild(interrupt);
    // An error would leave the other services of the node running.
    await succeeds(rm(this.options.pidFile, { force: true }));
  }

  async #stopChild(interrupt: AbortSignal | undefined): Promise<void> {
    const child = this.#child;
    if (!child || child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return;
    await stopChild(child, { clock: this.options.clock, withinMs: stopTimeoutMs, interrupt });
  }

  async #spawn(): Promise<ChildProcess> {
    const { name, program, env, pidFile } = this.options;
    const port = this.rest === undefined ? {} : { DAS_REST_PORT: new URL(this.rest).port };
    const child = spawn(process.execPath, [program, serviceFlag, name], {
      argv0: formatProcessTitle(name, env['DAS_NODE']),
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      env: { ...env, ...port, DAS_NODE_PROCESSES: 'single' },
    });
    this.#child = child;
    // Only people and tools read the PID file, so the service runs even if the file cannot be written.
    await mkdir(dirname(pidFile), { recursive: true })
      .then(() => writeFile(pidFile, `${child.pid}\n`))
      .catch(() => rm(pidFile, { force: true }));
    return child;
  }

  #onExit(uptimeMs: number): void {
    const { clock, name, note } = this.options;
    if (this.#isStopping) return;
    this.#failures = uptimeMs >= healthyAfterMs ? 1 : this.#failures + 1;
    const pauseMs = getBackoffMs(pauseFirstMs, this.#failures - 1, pauseMaxMs);
    note(`${name} exited unexpectedly; restarting it in ${pauseMs} ms`);
    this.#cancelRestart = clock.callAfter(pauseMs, () => {
      this.start().catch((thrown: unknown) => {
        note(`${name} could not be restarted: ${String(thrown)}`);
        this.#onExit(0);
      });
    });
  }
}
