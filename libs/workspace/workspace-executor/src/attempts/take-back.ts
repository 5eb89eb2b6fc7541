import { type RemoteProgress, mayRunAgain } from '@das/contracts';
import type { AttemptView, RemoteControl } from '@das/environments';
import type { Clock } from '@das/kernel';
import type { RemotePart } from '../remote/remote-part.js';
import { WaitMeter } from '../remote/wait-meter.js';

/** Measures for how long an attempt on a remote node waits for files, and decides whether the leader can take it back (ADR 27). */
export class TakeBack implements RemoteControl {
  #meter: WaitMeter | undefined;
  #part: RemotePart | undefined;
  #isFinal: boolean;

  constructor(private readonly attempt: AttemptView) {
    const { spec, assignment } = attempt;
    this.#isFinal = assignment.remoteUse !== 'trial' || spec.command?.once === true;
  }

  /** Whether a remote attempt has done something that the discarding of its changes does not undo. */
  get mayHaveEffects(): boolean {
    const { write = [] } = this.attempt.spec.options;
    return write.length > 0 || this.attempt.hasOtherEffects() || this.#part?.mustStay === true;
  }

  get #mustStay(): boolean {
    return this.#isFinal || !mayRunAgain({ mayHaveEffects: this.mayHaveEffects });
  }

  /** Must be called when the attempt gets its slot. */
  start(clock: Clock): void {
    if (this.attempt.assignment.remoteUse !== undefined) this.#meter = new WaitMeter(clock);
  }

  /** Must be called when the environment is open. Without `part`, the node has just got the shared storage, and runs the items locally. */
  watch(part: RemotePart | undefined): void {
    this.#part = part;
    if (part === undefined) this.end();
    else part.meter = this.#meter;
  }

  /** Counts the time until the promise settles as a wait for files. */
  measure<T>(waiting: Promise<T>): Promise<T> {
    return this.#meter?.measure(waiting) ?? waiting;
  }

  /** Must be called when the attempt has its commit or has failed. */
  end(): void {
    this.#isFinal = true;
  }

  describe(): { readonly remoteProgress?: RemoteProgress } {
    if (this.#meter === undefined) return {};
    const { fetchedBytes: bytes = 0, requests = 0 } = this.#part ?? {};
    return { remoteProgress: { ...this.#meter.read(), bytes, requests, ...(this.#mustStay && { mustStay: true }) } };
  }

  /** It never waits, so no effect can begin after the decision. */
  discard(): boolean {
    if (this.#mustStay) return false;
    this.#part?.discard();
    return true;
  }

  limitWait(): void {
    this.#part?.limitWait();
  }
}
