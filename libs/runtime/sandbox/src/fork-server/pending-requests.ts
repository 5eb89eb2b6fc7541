import type { Socket } from 'node:net';
import { type Cancel, type Clock, startLimitMs } from '@das/kernel';
import type { Exit, LaunchedProcess } from '../launch/launcher.js';
import { NotStartedError } from '../launch/errors.js';
import { ForkedProcess, type SandboxInit } from './forked-process.js';
import type { StreamKind } from './fork-server-sockets.js';

/** A worker that is being started. The start is complete when its process ID and its three streams are known. */
interface PendingFork {
  pid?: number;
  readonly streams: Partial<Record<StreamKind, Socket>>;
  readonly exited: Promise<Exit>;
  readonly preloaded: boolean;
  readonly late: Cancel;
  readonly resolve: (process: LaunchedProcess) => void;
  readonly reject: (error: Error) => void;
}

/** The workers of one fork server: those that are being started, and those that run. */
export class PendingForks {
  readonly #pendingForks = new Map<string, PendingFork>();
  readonly #exits = new Map<string, (exit: Exit) => void>();

  /** `end`: kills the process of a failed fork. */
  constructor(
    private readonly clock: Clock,
    private readonly end: (pid: number) => void,
    /** Returns the interface to a worker's sandbox init. Undefined without a sandbox. */
    private readonly createInitChannel?: (id: string) => SandboxInit,
  ) {}

  /**
   * Waits until the worker's process ID and streams are known. `preloaded`: the worker runs the modules that the fork server has loaded,
   * and not another program.
   * @throws NotStartedError. After an error, the streams are closed and the process is killed.
   */
  expect(id: string, preloaded = true): Promise<LaunchedProcess> {
    return new Promise((resolve, reject) => {
      const late = this.clock.callAfter(startLimitMs, () =>
        this.rejectFork(id, `it did not connect within ${startLimitMs} ms`),
      );
      const exited = new Promise<Exit>((ended) => this.#exits.set(id, ended));
      this.#pendingForks.set(id, { streams: {}, exited, preloaded, late, resolve, reject });
    });
  }

  setPid(id: string, pid: number): void {
    const fork = this.#pendingForks.get(id);
    if (fork === undefined) return this.end(pid);
    fork.pid = pid;
    this.#complete(id, fork);
  }

  /** Adds a stream to a worker that is being started. If no such worker is expected, the stream is closed. */
  addStream(id: string, kind: StreamKind, socket: Socket): void {
    const fork = this.#pendingForks.get(id);
    if (fork === undefined || fork.streams[kind] !== undefined) return void socket.destroy();
    fork.streams[kind] = socket;
    this.#complete(id, fork);
  }

  rejectFork(id: string, reason: string, output?: string): void {
    const fork = this.#pendingForks.get(id);
    if (fork === undefined) return;
    this.#remove(id, fork);
    this.#exits.delete(id);
    for (const stream of Object.values(fork.streams)) stream.destroy();
    if (fork.pid !== undefined) this.end(fork.pid);
    fork.reject(new NotStartedError(reason, { output }));
  }

  handleExit(id: string, exit: Exit): void {
    this.rejectFork(id, `it exited immediately (${exit.signal ?? `exit code ${exit.code ?? '?'}`})`);
    this.#exits.get(id)?.(exit);
    this.#exits.delete(id);
  }

  /** Reports all workers as exited. Called after the exit of the fork server, because the kernel then kills its workers. */
  failAll(reason: string, output?: string, signal = 'SIGKILL'): void {
    for (const id of [...this.#pendingForks.keys()]) this.rejectFork(id, reason, output);
    for (const id of [...this.#exits.keys()]) this.handleExit(id, { code: null, signal });
  }

  #complete(id: string, fork: PendingFork): void {
    const { pid, streams, exited, preloaded, resolve } = fork;
    const { c, o, e } = streams;
    if (pid === undefined || c === undefined || o === undefined || e === undefined) return;
    this.#remove(id, fork);
    resolve(new ForkedProcess(pid, { c, o, e }, exited, { sandboxInit: this.createInitChannel?.(id), preloaded }));
  }

  #remove(id: string, { late }: PendingFork): void {
    late();
    this.#pendingForks.delete(id);
  }
}

interface Waiting {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/**
 * Requests to sandbox inits that have no reply yet. Each init has at most one such request, because the caller waits for the reply before
 * it sends the next one.
 */
export class SandboxInitRequests {
  readonly #waiting = new Map<string, Waiting>();

  /**
   * Waits for the reply of the worker's sandbox init. Call it immediately after sending the request.
   * @throws NotStartedError with the reason if the request failed.
   */
  ask(id: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.handleReply(id, 'another request replaced this one');
      this.#waiting.set(id, { resolve, reject });
    });
  }

  /** Settles the promise that waits for a reply. `reason`: why the request failed, or null if it succeeded. */
  handleReply(id: string, reason: string | null): void {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (reason === null) waiting?.resolve();
    else waiting?.reject(new NotStartedError(reason));
  }

  rejectAll(reason: string): void {
    for (const id of [...this.#waiting.keys()]) this.handleReply(id, reason);
  }
}
