import { type RemoteProgress, limits, mayRunAgain } from '@das/contracts';
import type { AttemptView, RemoteControl } from '@das/environments';
import type { Clock } from '@das/kernel';
import { PartFallbackError } from '../remote/attempt-file-session.js';
import type { RemotePart } from '../remote/remote-part.js';
import { WaitMeter } from '../remote/wait-meter.js';

/** Measures for how long an attempt on a remote node waits for files, and decides whether the leader can take it back (ADR 27). */
export class TakeBack implements RemoteControl {
  #meter: WaitMeter | undefined;
  #part: RemotePart | undefined;
  #isFinal: boolean;
  #refusal: RemoteProgress['refusal'];

  constructor(private readonly attempt: AttemptView) {
    const { spec, assignment } = attempt;
    this.#isFinal = assignment.remoteUse !== 'trial' || spec.command?.once === true;
  }

  /** Whether a remote attempt has done something that the discarding of its changes does not undo. */
  get mayHaveEffects(): boolean {
    return this.#part?.mayHaveEffects === true;
  }

  get #mustStay(): boolean {
    const mayHaveEffects = this.mayHaveEffects || this.attempt.hasOtherEffects();
    return this.#isFinal || this.#part?.mustStay === true || !mayRunAgain({ mayHaveEffects });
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

  /** Must be called if items fail because their part cannot fall back. The remaining items then stay local. */
  giveUp(cause: unknown): void {
    if (!(cause instanceof PartFallbackError) || this.attempt.assignment.remoteUse !== 'trial') return;
    const { message, hint, topic } = cause;
    this.#refusal = { message: message.slice(0, limits.messageChars), hint, topic };
    this.#part?.leaveJob(cause);
  }

  describe(): { readonly remoteProgress?: RemoteProgress } {
    if (this.#meter === undefined) return {};
    const { fetchedBytes: bytes = 0, requests = 0 } = this.#part ?? {};
    const state = { ...(this.#mustStay && { mustStay: true }), ...(this.#refusal && { refusal: this.#refusal }) };
    return { remoteProgress: { ...this.#meter.read(), bytes, requests, ...state } };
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
