import type { FallbackReason } from '@das/contracts';
import { type Cancel, type Clock, succeeds } from '@das/kernel';
import type { MountPlan } from './messages.js';
import type { SoftwareUser, MountSource } from './ports.js';
import { type RunningMount, type SharedSoftware, spawnMount } from './running-mount.js';
import { SoftwareSource } from './software-source.js';
import type { MountTemplate } from './mount-template.js';

/** A mount without workers ends after this time (ms). */
export const softwareIdleMs = 10 * 60_000;

export interface SoftwareMountOptions {
  readonly template: MountTemplate;
  readonly clock: Clock;
  readonly plan: MountPlan;
  readonly folders: readonly string[];
  readonly extentPrefixes: readonly string[] | undefined;
  /** Is called when the job of the mount must stop sharing. */
  readonly onRetired: (mount: SoftwareMount) => void;
  /** Is called when the last worker has left a mount whose job has ended, if the mount may serve another job. */
  readonly onFree: (mount: SoftwareMount) => void;
}

/** One daemon that serves the folders of software to several workers of one job at a time (ADR 27). */
export class SoftwareMount {
  /** Resolves when the processes and the files of the mount are gone. */
  readonly ended: Promise<void>;
  readonly #source: SoftwareSource;
  readonly #starting: Promise<RunningMount | undefined>;
  /** The function that kills the worker of each user. */
  readonly #users = new Map<SoftwareUser, () => void>();
  readonly #killed = new WeakSet<SoftwareUser>();
  #hasJob = true;
  #isRetired = false;
  #isStopped = false;
  #cancelIdle: Cancel = () => undefined;

  constructor(private readonly options: SoftwareMountOptions) {
    const { template, plan, folders, extentPrefixes } = options;
    const users = {
      listParts: () => this.#listParts(),
      killAll: () => this.#users.forEach((kill) => kill()),
      waitFor: (answer: Promise<unknown>) => this.#users.forEach((_, user) => user.waitFor(answer)),
      fallBack: (fallback: FallbackReason) => this.#fallBack(fallback),
      retire: () => this.retire(),
    };
    this.#source = new SoftwareSource(folders, users, extentPrefixes);
    this.#starting = spawnMount(template, plan, this.#source).catch(() => undefined);
    this.ended = this.#starting.then(async (running) => {
      await running?.exited;
      if (this.#isStopped) return;
      // The workers end with this mount, as with their own.
      this.retire();
      this.stop();
    });
  }

  get userCount(): number {
    return this.#users.size;
  }

  get isUsable(): boolean {
    return !this.#isRetired && !this.#isStopped;
  }

  /** Adds a worker that is about to start. Returns undefined if the mount cannot serve it. Otherwise the caller must call `leave`. */
  async join(user: SoftwareUser): Promise<SharedSoftware | undefined> {
    this.#cancelIdle();
    this.#users.set(user, () => undefined);
    const running = await this.#starting;
    // After the reply, the daemon has delivered each earlier error, so the new worker gets none of them.
    if (running === undefined || !(await succeeds(running.ping())) || !this.isUsable) return void this.#leave(user);
    this.#source.wake();
    for (const answer of this.#source.open) user.waitFor(answer);
    return {
      place: { pid: running.pid, store: this.options.plan.store, folders: this.options.folders },
      onKill: (kill) => void (this.#users.has(user) && this.#users.set(user, kill)),
      beginPart: () => this.#source.wake(),
      markKilled: () => (this.#killed.add(user), this.#source.wake()),
      endPart: () => running.describeUse(),
      leave: () => this.#leave(user),
    };
  }

  /** Takes the mount for another job if all its answers still hold. Stops it otherwise. */
  async adopt(source: MountSource): Promise<boolean> {
    const isValid = await this.#source.answers.check(source).catch(() => false);
    this.#hasJob = isValid;
    if (!isValid) this.stop();
    return this.isUsable;
  }

  /** Is called when the job has ended. */
  release(): void {
    this.#hasJob = false;
    this.#source.wake();
    if (this.#users.size === 0) void this.#offer();
  }

  /** The mount takes no further worker, and ends with its last one. */
  retire(): void {
    if (this.#isRetired) return;
    this.#isRetired = true;
    this.options.onRetired(this);
    if (this.#users.size === 0) this.stop();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelIdle();
    this.#users.forEach((kill) => kill());
    this.#source.wake();
    void this.#starting.then((running) => running?.signal('SIGKILL'));
  }

  #listParts(): MountSource[] | undefined {
    const parts = [...this.#users.keys()].flatMap(({ part }) => part ?? []);
    // The next part can need the slot or the GPU of a killed worker, so that worker must not wait for it.
    const hasKilled = [...this.#users.keys()].some((user) => this.#killed.has(user));
    const mayCome = this.#hasJob && !this.#isStopped && this.#users.size > 0 && !hasKilled;
    return parts.length > 0 || mayCome ? parts : undefined;
  }

  /** The daemon does not know which worker has caused a fallback, so all their parts fall back. */
  #fallBack(fallback: FallbackReason): void {
    for (const user of this.#users.keys()) user.fallBack(fallback);
    this.retire();
    this.stop();
  }

  #leave(user: SoftwareUser): void {
    if (!this.#users.delete(user)) return;
    this.#source.wake();
    if (this.#users.size > 0) return;
    if (!this.isUsable) return this.stop();
    this.#cancelIdle = this.options.clock.callAfter(softwareIdleMs, () => this.stop());
    if (!this.#hasJob) void this.#offer();
  }

  async #offer(): Promise<void> {
    const use = await this.#starting.then((running) => running?.describeUse()).catch(() => undefined);
    const isClean = use?.hasChanges === false && this.#source.open.size === 0 && this.#source.answers.isComplete;
    if (isClean && this.isUsable) this.options.onFree(this);
    else this.stop();
  }
}
