import { type ChildProcess, spawn } from 'node:child_process';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { type CgroupLimit, type ProcessLimits, type ProcessScheduling, cgroupLimitsSchema } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { formatProcessTitle } from '@das/platform/basics';
import { z } from 'zod';
import type { NodeLimits } from './launcher.js';
import { NotStartedError } from './errors.js';
import { reaperPath } from './program-files.js';
import { createLibraryEnvironment } from './script-environment.js';

const counts = { memory: z.int(), processes: z.int() };
const cgroupReplySchema = z.object({ cgroupLimits: cgroupLimitsSchema, reason: z.array(z.string()) });
const replySchema = z.union([
  z.object({ claimed: z.int(), uid: z.int().min(1).nullable() }),
  z.object({ ended: z.int(), ...counts }),
  z.object({ limitHits: z.int(), ...counts }),
  z.object({ limited: z.int() }),
  z.object({ measured: z.array(z.tuple([z.int(), z.int()])), isLimitRaised: z.boolean() }),
  cgroupReplySchema,
]);
type Reply = z.output<typeof replySchema>;

/**
 * How often a worker has hit its limits. `memory`: number of processes that the kernel or the reaper killed; `processes`: number of
 * processes that could not be started, which is 0 without cgroups.
 */
export interface LimitHits {
  readonly memory: number;
  readonly processes: number;
}
const noLimitHits: LimitHits = { memory: 0, processes: 0 };

/** Limits that apply to a worker and its child processes. The worker itself cannot change them. */
export type GroupLimits = Pick<NodeLimits, 'memoryBytes' | 'processes'> & Partial<Pick<NodeLimits, 'total'>>;

/** The data of a worker that the reaper needs. */
export interface ReapedWorker {
  readonly pid: number;
  readonly uid: number | null;
  readonly folder: string;
  readonly mark: string;
  readonly limits: GroupLimits;
}

/** Number of user IDs for workers. The first one is `uidBase`. */
const accountsMax = 1_000;
/**
 * Returns the user ID with which interpreters are tested. No worker has this ID. Otherwise, the reaper of another executor on this machine
 * could kill the tested interpreter, because a reaper kills all processes with the user ID of its worker.
 */
export const getProbeUid = (uidBase: number): number => uidBase + accountsMax;

interface Claim {
  readonly resolve: (uid: number) => void;
  readonly reject: (error: Error) => void;
}
/** A request to set or read the limits of workers. It has no reply if the reaper is lost or closed. */
interface LimitRequest {
  readonly message: unknown;
  readonly resolve: (reply?: Reply) => void;
}
const createNoUserIdError = (): Error => new NotStartedError('no user ID is free for the worker');

/** Maximum number of restarts of the reaper. After that, no worker starts, because nothing would remove what it leaves behind. */
const restartsMax = 100;
/** Time after which a reaper is killed if it does not exit on request (ms). It normally needs one or two seconds. */
export const closeMs = 10_000;

export interface WorkerReaperOptions {
  readonly clock: Clock;
  /**
   * Receives the reasons why cgroups do not limit all resources. Called at the start, and when a worker could not be added to its cgroup.
   */
  readonly onUnbounded: (reason: readonly string[]) => void;
}

/**
 * Runs the reaper: a small process that removes what workers leave behind, even if this process is killed. The reaper kills all processes
 * that have the user ID of the worker, or the worker's mark in their environment. It also deletes the worker's folder, and allocates user
 * IDs, so that no two workers of the machine have the same ID.
 */
export class WorkerReaper {
  #child: ChildProcess;
  #closing = false;
  #lost = false;
  #restarts = 0;
  #claims = 0;
  readonly #claimed = new Map<number, Claim>();
  readonly #ended = new Map<number, { resolve: (limitHits: LimitHits) => void; keepsFolder: boolean }>();
  /** The pending requests. Replies arrive in the order of the requests. */
  readonly #requests: LimitRequest[] = [];
  readonly #watched = new Map<number, ReapedWorker>();
  /**
   * The workers that the current reaper has limited since their start. After a replacement, {@link limit} waits until the new reaper confirms
   * the limits. A new worker does not wait, because that would delay each job.
   */
  readonly #limited = new Set<number>();
  #exited!: Promise<void>;
  #cgroupLimits: readonly CgroupLimit[] | undefined;

  constructor(
    private readonly interpreter: string,
    private readonly uidBase: number,
    /** The folder that contains the workers' folders. No other program may use it. */
    private readonly scratch: string,
    private readonly options: WorkerReaperOptions,
  ) {
    this.#child = this.#start();
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Returns the resources that are limited for each worker and its child processes. Undefined until the reaper has reported them. */
  get cgroupLimits(): readonly CgroupLimit[] | undefined {
    return this.#cgroupLimits;
  }

  /**
   * Returns a user ID that no other worker uses. The ID is released when its worker has ended. Returns null if this process is not root and
   * therefore cannot change users.
   * @throws NotStartedError if no ID is free, because a script must never run as root; also if the reaper is lost.
   */
  claim(): Promise<number | null> {
    if (this.#lost && !this.#closing)
      return Promise.reject(new NotStartedError(`the reaper has exited ${restartsMax} times`));
    if (process.getuid?.() !== 0) return Promise.resolve(null);
    if (this.#closing) return Promise.reject(createNoUserIdError());
    const claim = (this.#claims += 1);
    return new Promise((resolve, reject) => {
      this.#claimed.set(claim, { resolve, reject });
      this.#send({ claim });
    });
  }

  /** Releases a user ID for which no worker was started. */
  release(uid: number): void {
    this.#send({ release: uid });
  }

  watch(worker: ReapedWorker): void {
    this.#watched.set(worker.pid, worker);
    this.#send(watchLine(worker));
    this.#limited.add(worker.pid);
  }

  /**
   * Sets the limits of a running worker and its child processes. Resolves when the machine has applied the limits that it supports. Each
   * later child inherits `perProcess` and `scheduling`.
   */
  async limit(
    pid: number,
    limits: GroupLimits,
    perProcess?: ProcessLimits,
    scheduling?: ProcessScheduling,
  ): Promise<void> {
    const worker = this.#watched.get(pid);
    if (worker === undefined) return;
    const { memoryBytes, processes } = limits;
    const isSame = worker.limits.memoryBytes === memoryBytes && worker.limits.processes === processes;
    if (isSame && this.#limited.has(pid) && (perProcess ?? scheduling) === undefined) return;
    const lowered = { memoryBytes, processes };
    this.#watched.set(pid, { ...worker, limits: lowered });
    await this.#request({ limit: pid, limits: lowered, perProcess, scheduling });
  }

  /** Returns how often a running worker has hit its limits. */
  async limitHits(pid: number): Promise<LimitHits> {
    const reply = this.#watched.has(pid) ? await this.#request({ limitHits: pid }) : undefined;
    return reply !== undefined && 'limitHits' in reply ? reply : noLimitHits;
  }

  /**
   * Returns the memory of each worker and its child processes, by the ID of its process (bytes). Until the next call, the limit for all
   * workers together is higher by the memory of the `idle` ones, so that no running item is killed for them. The kernel can refuse to lower it
   * again, so the caller must repeat the call while `isLimitRaised` is true.
   */
  async measure(idle: readonly number[]): Promise<{ bytesByPid: ReadonlyMap<number, number>; isLimitRaised: boolean }> {
    const reply = await this.#request({ measure: idle });
    if (reply === undefined || !('measured' in reply)) return { bytesByPid: new Map(), isLimitRaised: false };
    return { bytesByPid: new Map(reply.measured), isLimitRaised: reply.isLimitRaised };
  }

  /** Lets the processes that have left the process group of a worker outlive it. This has no effect on a worker with its own user ID. */
  spare(pid: number): void {
    this.#send({ spare: pid });
  }

  /**
   * Stops all processes of a worker. Resolves when they have ended, with the number of times that the worker has hit its limits. With
   * `keepsFolder`, its folder and its user ID stay until a second call.
   */
  end(pid: number, keepsFolder = false): Promise<LimitHits> {
    if (!this.#watched.has(pid) || this.#lost) return Promise.resolve(noLimitHits);
    return new Promise((resolve) => {
      this.#ended.set(pid, { resolve, keepsFolder });
      this.#send({ end: pid, keepsFolder });
    });
  }

  /** Stops the remaining workers and the reaper. Resolves when the reaper has exited. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#child.stdin?.end();
    const cancel = this.options.clock.callAfter(closeMs, () => void this.#child.kill('SIGKILL'));
    await this.#exited.finally(cancel);
  }

  #start(): ChildProcess {
    const child = spawn(
      this.interpreter,
      [
        '-I',
        '-S',
        '-B',
        reaperPath,
        String(this.uidBase),
        String(accountsMax),
        this.scratch,
        formatProcessTitle('reaper'),
      ],
      {
        // A separate process group, because the reaper must outlive this process.
        detached: true,
        cwd: '/',
        env: { LANG: 'C.UTF-8', PATH: '/usr/local/bin:/usr/bin:/bin', ...createLibraryEnvironment() },
        stdio: ['pipe', 'pipe', 'ignore'],
      },
    );
    this.#exited = new Promise((resolve) => {
      child.on('error', () => resolve());
      child.once('exit', () => resolve());
    });
    child.stdin?.on('error', () => undefined);
    // A process that could not be started may have no streams.
    if (child.pid !== undefined && child.stdout !== null)
      createInterface({ input: child.stdout }).on('line', (line) => {
        // A late reply of the previous reaper would be taken for the reply to a repeated request.
        if (child === this.#child) this.#onLine(line);
      });
    void this.#exited.then(() => this.#replace());
    return child;
  }

  #onLine(line: string): void {
    const reply = replySchema.parse(JSON.parse(line));
    if ('cgroupLimits' in reply) return this.#onCgroupLimits(reply);
    if ('claimed' in reply) {
      const claim = this.#claimed.get(reply.claimed);
      this.#claimed.delete(reply.claimed);
      if (reply.uid === null) claim?.reject(createNoUserIdError());
      else claim?.resolve(reply.uid);
      return;
    }
    if ('limited' in reply) this.#limited.add(reply.limited);
    if (!('ended' in reply)) return this.#requests.shift()?.resolve(reply);
    const ending = this.#ended.get(reply.ended);
    if (ending?.keepsFolder !== true) this.#watched.delete(reply.ended);
    this.#limited.delete(reply.ended);
    ending?.resolve(reply);
    this.#ended.delete(reply.ended);
  }

  #onCgroupLimits({ cgroupLimits, reason }: z.output<typeof cgroupReplySchema>): void {
    this.#cgroupLimits = cgroupLimits;
    if (reason.length > 0) this.options.onUnbounded(reason);
  }

  /**
   * Starts a new reaper after the previous one has exited. Sends the running workers to the new reaper, and repeats all pending requests.
   */
  #replace(): void {
    this.#limited.clear();
    if (this.#closing || (this.#restarts += 1) > restartsMax) return this.#abandon();
    this.#child = this.#start();
    for (const worker of this.#watched.values()) this.#send(watchLine(worker));
    for (const { message } of this.#requests) this.#send(message);
    for (const [pid, { keepsFolder }] of this.#ended) this.#send({ end: pid, keepsFolder });
    for (const claim of this.#claimed.keys()) this.#send({ claim });
  }

  #abandon(): void {
    this.#lost = true;
    for (const { resolve } of this.#requests.splice(0)) resolve();
    for (const { resolve } of this.#ended.values()) resolve(noLimitHits);
    for (const { reject } of this.#claimed.values()) reject(createNoUserIdError());
    this.#ended.clear();
    this.#claimed.clear();
  }

  #request(message: unknown): Promise<Reply | undefined> {
    if (this.#lost || this.#closing) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#requests.push({ message, resolve });
      this.#send(message);
    });
  }

  #send(message: unknown): void {
    this.#child.stdin?.write(`${JSON.stringify(message)}\n`);
  }
}

const watchLine = ({ pid, ...rest }: ReapedWorker): unknown => ({ watch: pid, ...rest });
