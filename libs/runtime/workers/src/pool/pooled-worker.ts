import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import type { ProcessLimits, ProcessScheduling, Range } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { Exit, GroupLimits, LaunchContext, LaunchedProcess, LimitHits } from '@das/sandbox';
import type { LimitKind } from '../core/effective-limits.js';
import type { RuntimeWorker } from '../ports/runtime.js';
import type { WorkerStatusQueries } from './worker-status-queries.js';

export type LogStream = 'stdout' | 'stderr';
export type LogListener = (stream: LogStream, text: string) => void;

/** Time that a script has to stop after SIGTERM, before it is killed (ms). */
const cancelGraceMs = 500;
/** Time for the exit handlers of a script (ms). It is short, because the next job may need the memory and the GPUs of the worker. */
const exitGraceMs = 2_000;

/** The cgroup that limits a worker and its child processes. */
export interface WorkerGroup {
  limit(limits: GroupLimits, perProcess?: ProcessLimits, scheduling?: ProcessScheduling): Promise<void>;
  readLimitHits(): Promise<LimitHits>;
  /** Lets the commands of the worker outlive it. */
  spare(): void;
  /** If the worker exits before the returned function is called, its folder stays until then. */
  keepFolder(): () => void;
  /** Resolves when all processes of the worker have ended. The result says how often they have hit each limit. */
  readonly ended: Promise<LimitHits>;
}

/** A limit that the files of a worker have exceeded. `item` is set if the files of one item are the cause. */
export interface ExceededLimit {
  readonly limit: LimitKind;
  readonly item?: number;
}

/** How a job uses its workers. */
export interface WorkerUse {
  readonly job: string;
  readonly generation: number;
  /** The user of the job. */
  readonly owner?: string | undefined;
  /** Set if the job shares its workers with the other jobs that have this key (ADR 7). */
  readonly key?: string | undefined;
  /** Time for which the worker waits for the next part, if no running item needs its memory (ms). @default 10,000 */
  readonly keepMs?: number | undefined;
  /** The share of a slot that the worker uses. @default 1 */
  readonly share?: number | undefined;
  /** What the items leave running outlives the worker, unless it is killed or its job is cancelled. @default false */
  readonly sparesChildren?: boolean | undefined;
  /** A worker that is no longer needed gets time for the exit handlers of its script. @default false */
  readonly runsExitHandlers?: boolean;
}

/** A worker process and its state in the pool. */
export class PooledWorker {
  /** The job and generation, or the worker key, for which the worker is used. Undefined until its first use. */
  binding: string | undefined;
  use: WorkerUse | undefined;
  idleSinceMs = 0;
  /** Time when a job took the worker. Undefined for a fresh worker. */
  takenAtMs: number | undefined;
  loaded = false;
  /** The worker has run parts of more than one job. */
  isReused = false;
  /** The worker runs its exit handlers, and is killed if they take too long. */
  isRetiring = false;
  /** The path of the job's bundle in the sandbox. Undefined if the job has no bundle. */
  codeFolder: string | undefined;
  /** The items of the current or last part. */
  items: Range | undefined;
  /** Set if {@link stopAtLimit} has killed the worker. */
  exceeded: ExceededLimit | undefined;
  /** Receives the worker's output. If it is undefined, the output is dropped. */
  onPrint: LogListener | undefined;
  /** Receives the worker's output as bytes, instead of {@link onPrint}. */
  onBytes: ((stream: LogStream, chunk: Buffer) => void) | undefined;
  #alive = true;
  #limitHits: LimitHits = { memory: 0, processes: 0 };

  constructor(
    readonly process: LaunchedProcess,
    readonly runtime: RuntimeWorker,
    /** Resolves when the worker and its child processes have ended and its folder is deleted. */
    readonly gone: Promise<Exit>,
    private readonly clock: Clock,
    private readonly group: WorkerGroup,
    /** Whether the worker can use the network. */
    readonly network: boolean,
    /** The worker's private folder on disk, and its user. */
    readonly place: Pick<LaunchContext, 'folder' | 'account'>,
    readonly questions: WorkerStatusQueries,
  ) {
    void process.exited.then(() => (this.#alive = false));
    this.#listen('stdout', process);
    this.#listen('stderr', process);
  }

  get alive(): boolean {
    return this.#alive;
  }

  /** True if the worker must get no further part. */
  get isSpent(): boolean {
    return !this.#alive || this.exceeded !== undefined || this.runtime.isEnding === true;
  }

  /**
   * Stops the delivery of the worker's output if `held` is true, and continues it if `held` is false. Meanwhile, the output fills the
   * worker's pipes. When they are full, the worker must wait.
   */
  holdOutput(held: boolean): void {
    for (const stream of [this.process.stdout, this.process.stderr]) {
      if (held) stream.pause();
      else stream.resume();
    }
  }

  /** Resolves when all processes of the worker have ended and all of their output was delivered. */
  async waitUntilDrained(): Promise<void> {
    await this.gone;
    await Promise.all([this.process.stdout, this.process.stderr].map(waitForEnd));
  }

  /** Sets the limits of the worker and its child processes, as far as the machine supports them. */
  async limit(limits: GroupLimits, perProcess?: ProcessLimits, scheduling?: ProcessScheduling): Promise<void> {
    await this.group.limit(limits, perProcess, scheduling);
  }

  /**
   * Returns which limits of the worker's cgroup were exceeded since the last call. If the worker has exited, first waits until its child
   * processes have ended, because they can also exceed the limits.
   */
  async readLimitHits(): Promise<{ readonly memory: boolean; readonly processes: boolean }> {
    const before = this.#limitHits;
    const now = this.#alive ? await this.group.readLimitHits() : await this.group.ended;
    this.#limitHits = now;
    return { memory: now.memory > before.memory, processes: now.processes > before.processes };
  }

  /** Returns whether the worker or one of its child processes has ever hit a limit of its cgroup. */
  async hasHitLimit(): Promise<boolean> {
    const { memory, processes } = await this.group.readLimitHits();
    return memory + processes > 0;
  }

  /** Keeps the files of the worker after its exit, until the returned function is called. {@link gone} waits for that. */
  keepFolder(): () => void {
    return this.group.keepFolder();
  }

  kill(): void {
    this.process.signal('SIGKILL');
  }

  /** Ends a worker that is no longer needed. */
  retire(): void {
    if (this.use?.sparesChildren === true) this.group.spare();
    const graceMs = this.runtime.exitMs ?? (this.use?.runsExitHandlers === true ? exitGraceMs : undefined);
    if (graceMs === undefined || this.use === undefined) return this.kill();
    this.isRetiring = true;
    this.process.channel.end();
    void this.process.exited.then(this.clock.callAfter(graceMs, () => this.#killLateWorker(graceMs)));
  }

  #killLateWorker(graceMs: number): void {
    const event = `the exit handlers of the script did not finish within ${graceMs / 1000} s`;
    this.onPrint?.('stderr', `${event}, so the worker was killed; finish long work in the functions of the script\n`);
    this.kill();
  }

  /** Kills the worker, and stores the reason. Further calls do not change the reason. */
  stopAtLimit(exceeded: ExceededLimit): void {
    if (!this.#alive) return;
    this.exceeded ??= exceeded;
    this.kill();
  }

  /**
   * Requests the worker to stop: `das.cancelled()` returns true, and the process receives SIGTERM. Kills the worker after `graceMs`.
   */
  async cancel(graceMs = cancelGraceMs): Promise<void> {
    this.runtime.requestStop('cancel');
    this.process.signal('SIGTERM');
    const stop = this.clock.callAfter(graceMs, () => this.kill());
    await this.process.exited;
    stop();
    await this.gone;
  }

  /**
   * Passes a stream of the worker to the listener. Decodes it with a StringDecoder, because a chunk can end in the middle of a character.
   */
  #listen(name: LogStream, process: LaunchedProcess): void {
    const decoder = new StringDecoder('utf8');
    const stream = process[name];
    stream.on('data', (chunk: Buffer) => {
      if (this.onBytes !== undefined) this.onBytes(name, chunk);
      else this.onPrint?.(name, decoder.write(chunk));
    });
    stream.on('error', () => undefined);
  }
}

/** Resolves when the stream has delivered all of its data. */
function waitForEnd(stream: Readable): Promise<void> {
  if (stream.readableEnded || stream.destroyed) return Promise.resolve();
  return new Promise((resolve) => void stream.once('end', resolve).once('close', resolve));
}
