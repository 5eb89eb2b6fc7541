import type { Assignment, CopyProgress, JobSpec } from '@das/contracts';
import type { Commit } from '@das/execution';
import type { Clock } from '@das/kernel';
import type { PooledWorker } from '@das/workers';
import type { JobEnvironment } from '../environments/environment.js';
import type { CopyPart } from '../copies/copy-part.js';
import { WaitMeter } from '../copies/wait-meter.js';

/** Measures an attempt that may run on a copy, and decides whether it can be taken back (ADR 110). Any other attempt must stay. */
export class CopyAttempt {
  #meter: WaitMeter | undefined;
  #part: CopyPart | undefined;
  #hasWorked = false;
  #isFinal: boolean;

  /** `hasOtherEffects` returns whether the attempt has used a lock, or has sent live output. */
  constructor(
    private readonly clock: Clock,
    { options, command }: JobSpec,
    private readonly use: Assignment['copy'],
    private readonly hasOtherEffects: () => boolean,
  ) {
    this.#isFinal = use !== 'trial' || command?.once === true || (options.write?.length ?? 0) > 0;
  }

  /** Whether a second run could repeat an effect of this one. */
  get #mustStay(): boolean {
    return this.#isFinal || this.hasOtherEffects() || this.#part?.mustStay === true;
  }

  /** Must be called when the attempt gets its slot. Returns the environment when it is open. */
  async start(opening: Promise<JobEnvironment>): Promise<JobEnvironment> {
    if (this.use !== undefined) this.#meter = new WaitMeter(this.clock);
    const environment = await this.measure(opening);
    this.#part = environment.copy;
    // A node with a new mount runs the assignment in place.
    if (this.#part === undefined) this.#isFinal = true;
    else this.#part.meter = this.#meter;
    return environment;
  }

  /** Counts the time until the promise settles as a wait for files. */
  measure<T>(waiting: Promise<T>): Promise<T> {
    return this.#meter?.measure(waiting) ?? waiting;
  }

  /** Returns the field of a report with the measurements. */
  describe(): { readonly onCopy?: CopyProgress } {
    if (this.#meter === undefined) return {};
    const { fetchedBytes: bytes = 0, requests = 0 } = this.#part ?? {};
    return { onCopy: { ...this.#meter.read(), bytes, requests, ...(this.#mustStay && { mustStay: true }) } };
  }

  /** See {@link CopyPart.complete}. */
  async complete(commit: Commit, worker: PooledWorker, readRows: Parameters<CopyPart['complete']>[2]): Promise<void> {
    this.#hasWorked = true;
    await this.#part?.complete(commit, worker, readRows);
  }

  /** Must be called when the attempt has its commit or has failed. */
  end(): void {
    this.#isFinal = true;
  }

  /** Kills the worker and returns true, unless the attempt must stay. It never waits, so no effect can begin after the decision. */
  discard(mayHaveFinishedItems: boolean): boolean {
    if (this.#mustStay) return false;
    this.#part?.discard(mayHaveFinishedItems || this.#hasWorked);
    return true;
  }
}
