import type { Assignment, CopyProgress, JobSpec } from '@das/contracts';
import type { Commit } from '@das/execution';
import type { PooledWorker } from '@das/workers';
import type { FirstPage, JobEnvironment } from '../../environments/environment.js';
import type { AttemptContext } from '../attempt-context.js';
import type { CopyPart } from '../../copies/copy-part.js';
import { WaitMeter } from '../../copies/wait-meter.js';

/** The slot of a running attempt. */
export interface Slot {
  /** Returns whether the node has room for one more attempt whose files are on their way. */
  mayFree(): boolean;
  free(): void;
}

/**
 * The steps of an attempt that concern its speed on a copy: it transfers files outside of its slot, measures its waits, and decides whether
 * it can be taken back (ADR 110). Any other attempt must stay.
 */
export class CopyAttempt {
  #meter: WaitMeter | undefined;
  #part: CopyPart | undefined;
  #firstPage: FirstPage;
  #slot: Slot | undefined;
  /** Set if the files return without the worker. */
  #returning: Promise<void> | undefined;
  #isFinal: boolean;

  /** `hasOtherEffects` returns whether the attempt has used a lock, or has sent live output. */
  constructor(
    private readonly context: Pick<AttemptContext, 'clock' | 'environments' | 'copies'>,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
    private readonly signal: AbortSignal,
    private readonly hasOtherEffects: () => boolean,
  ) {
    this.#isFinal = assignment.copy !== 'trial' || spec.command?.once === true || (spec.options.write?.length ?? 0) > 0;
  }

  /** Whether a second run could repeat an effect of this one. */
  get #mustStay(): boolean {
    return this.#isFinal || this.hasOtherEffects() || this.#part?.mustStay === true;
  }

  /** Fetches the inputs while the attempt waits for its slot. It keeps only their extents, because any other answer could become outdated. */
  prepare(firstPage: FirstPage): void {
    this.#firstPage = firstPage;
    const isWaiting = (): boolean => this.assignment.copy === 'trial' && this.#meter === undefined;
    firstPage
      ?.then((page) => page && isWaiting() && this.context.copies.prefetch(this.spec, page.raw, this.signal))
      .catch(() => undefined);
  }

  /** Must be called when the attempt gets its slot. Returns the environment when it is open. */
  async start(slot: Slot | undefined): Promise<JobEnvironment> {
    if (this.assignment.copy !== undefined) this.#meter = new WaitMeter(this.context.clock);
    // Without a node in place, a part that misses the changes of the part before it could not go home.
    if (this.assignment.copy === 'trial') this.#slot = slot;
    const { context, spec, assignment, signal } = this;
    const environment = await this.measure(context.environments.open(spec, assignment, signal, this.#firstPage));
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

  /** Like {@link CopyPart.complete}, but can resolve as soon as the worker is free. {@link awaitReturn} must follow. */
  complete(commit: Commit, worker: PooledWorker, readRows: Parameters<CopyPart['complete']>[2]): Promise<void> {
    return new Promise((resolve, reject) => {
      const detach = (): void => {
        this.#returning = completing;
        resolve();
      };
      const completing = this.#part?.complete(commit, worker, readRows, this.#slot?.mayFree() ? detach : undefined);
      Promise.resolve(completing).then(resolve, reject);
    });
  }

  /** Frees the slot, and waits for files that still return. Must be called after the release of the worker. */
  async awaitReturn(): Promise<void> {
    if (this.#returning !== undefined) this.#slot?.free();
    await this.#returning;
  }

  /** Must be called when the attempt has its commit or has failed. */
  end(): void {
    this.#isFinal = true;
  }

  /** Kills the worker and returns true, unless the attempt must stay. It never waits, so no effect can begin after the decision. */
  discard(): boolean {
    if (this.#mustStay) return false;
    this.#part?.discard();
    return true;
  }
}
