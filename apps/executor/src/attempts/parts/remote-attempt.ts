import type { Assignment, RemoteProgress, JobSpec } from '@das/contracts';
import type { FirstPage, JobEnvironment } from '../../environments/environment.js';
import { WaitMeter } from '../../remote/wait-meter.js';
import type { AttemptContext } from '../attempt-context.js';
import { noMask } from '../../workers/script-variables.js';

/**
 * The steps of an attempt that concern its speed on a remote node: it fetches files before it has a slot, measures its waits, and decides whether
 * it can be taken back (ADR 110). Any other attempt must stay.
 */
export class RemoteAttempt {
  #meter: WaitMeter | undefined;
  #environment: JobEnvironment = { binding: {}, script: {}, mask: noMask };
  #firstPage: FirstPage;
  #isFinal: boolean;

  /** `hasOtherEffects` returns whether the attempt has used a lock, or has sent live output. */
  constructor(
    private readonly context: Pick<AttemptContext, 'clock' | 'environments' | 'remoteJobs'>,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
    private readonly signal: AbortSignal,
    private readonly hasOtherEffects: () => boolean,
  ) {
    this.#isFinal =
      assignment.remoteUse !== 'trial' || spec.command?.once === true || (spec.options.write?.length ?? 0) > 0;
  }

  /** It is empty until {@link start} has resolved. */
  get environment(): JobEnvironment {
    return this.#environment;
  }

  /** Whether a second run could repeat an effect of this one. */
  get #mustStay(): boolean {
    return this.#isFinal || this.hasOtherEffects() || this.#environment.remotePart?.mustStay === true;
  }

  /** Fetches the inputs while the attempt waits for its slot. It keeps only their extents, because any other answer could become outdated. */
  prepare(firstPage: FirstPage): void {
    this.#firstPage = firstPage;
    const isWaiting = (): boolean => this.assignment.remoteUse === 'trial' && this.#meter === undefined;
    firstPage
      ?.then((page) => page && isWaiting() && this.context.remoteJobs.prefetch(this.spec, page.raw, this.signal))
      .catch(() => undefined);
  }

  /** Must be called when the attempt gets its slot. Returns the environment when it is open. */
  async start(): Promise<JobEnvironment> {
    if (this.assignment.remoteUse !== undefined) this.#meter = new WaitMeter(this.context.clock);
    const { context, spec, assignment, signal } = this;
    const environment = await this.measure(context.environments.open(spec, assignment, signal, this.#firstPage));
    this.#environment = environment;
    // A node that has just got the shared storage runs the assignment locally.
    if (environment.remotePart === undefined) this.#isFinal = true;
    else environment.remotePart.meter = this.#meter;
    return environment;
  }

  /** Counts the time until the promise settles as a wait for files. */
  measure<T>(waiting: Promise<T>): Promise<T> {
    return this.#meter?.measure(waiting) ?? waiting;
  }

  /** Returns the field of a report with the measurements. */
  describe(): { readonly remoteProgress?: RemoteProgress } {
    if (this.#meter === undefined) return {};
    const { fetchedBytes: bytes = 0, requests = 0 } = this.#environment.remotePart ?? {};
    return { remoteProgress: { ...this.#meter.read(), bytes, requests, ...(this.#mustStay && { mustStay: true }) } };
  }

  /** Must be called when the attempt has its commit or has failed. */
  end(): void {
    this.#isFinal = true;
  }

  /** Kills the worker and returns true, unless the attempt must stay. It never waits, so no effect can begin after the decision. */
  discard(): boolean {
    if (this.#mustStay) return false;
    this.#environment.remotePart?.discard();
    return true;
  }
}
