import type { NodeId } from '@das/kernel';
import type { ElectorState } from '@das/election';
import { Ballots } from './ballots.js';
import type { SimNode } from './sim-node.js';
import type { VirtualTime } from '@das/memberlist/testing';

/**
 * Duration of a leader's lease (ms). It counts from the moment when the leader sent its last confirmed request to the store, by the clock
 * of the leader.
 */
const leaseMs = 3_000;

/** Number of transcript lines that a failure includes if tracing is enabled. */
const storyLines = 200;

/**
 * Checks the invariants during a run, and throws when one is violated. It records itself which terms and writes the store accepts, and does
 * not rely on what the nodes report.
 */
export class InvariantChecker {
  readonly #leaders = new Map<number, NodeId>();
  readonly #confirmedAt = new Map<string, number>();
  readonly #actor = new Map<number, NodeId>();
  #granted = 0;
  #effective = 0;
  /** True time until which the holder of the newest term may rely on it. */
  #heldUntil = -Infinity;
  #resigned = 0;
  readonly steppedUpAt: { readonly at: number; readonly node: NodeId; readonly term: number }[] = [];
  readonly ballots: Ballots;

  constructor(
    readonly label: string,
    readonly time: VirtualTime,
    voters: readonly string[],
    private readonly transcript: readonly string[],
    /** True for `lease`, which must not replace a leader that renews its term. */
    private readonly waitsForExpiry: boolean,
  ) {
    this.ballots = new Ballots(voters.length, (text) => this.fail(text));
  }

  fail(text: string): never {
    const before = this.transcript.slice(-storyLines).map((line) => `\n${line}`);
    throw new Error(`${this.label}, ${Math.round(this.time.now)} ms: ${text}${before.join('')}`);
  }

  /** Checks a term that the store granted. The term must be higher than all earlier ones. */
  checkGrant(term: number, node: NodeId): void {
    if (term <= this.#granted) this.fail(`the store granted ${term} after ${this.#granted}`);
    const holder = this.#leaders.get(this.#granted);
    if (this.waitsForExpiry && holder !== node && this.#resigned < this.#granted && this.time.now < this.#heldUntil)
      this.fail(`${node} got term ${term} although the term of ${holder} has not expired`);
    this.#granted = term;
    this.#leaders.set(term, node);
  }

  /** Records that the store confirmed the term of a leader. The lease counts from the start of the request, by the clock of the leader. */
  recordConfirmation(node: NodeId, term: number, startedAt: number): void {
    this.#heldUntil = this.time.now + leaseMs;
    const key = `${node}:${term}`;
    this.#confirmedAt.set(key, Math.max(startedAt, this.#confirmedAt.get(key) ?? -Infinity));
  }

  recordResignation(term: number): void {
    this.#resigned = Math.max(this.#resigned, term);
  }

  checkStepUp(node: NodeId, term: number): void {
    if (this.#leaders.get(term) !== node)
      this.fail(`${node} leads in term ${term}, granted to ${this.#leaders.get(term)}`);
    this.steppedUpAt.push({ at: this.time.now, node, term });
  }

  /** Checks a write that a leader starts. The lease of the leader must still be valid. */
  checkWrite(node: NodeId, term: number, mono: number): void {
    const start = this.#confirmedAt.get(`${node}:${term}`) ?? -Infinity;
    if (mono >= start + leaseMs) this.fail(`${node} writes in term ${term} after its lease`);
  }

  /**
   * Checks a write that the store accepted. After that, the store must reject writes of lower terms, and writes of other nodes in the same
   * term.
   */
  checkAcceptedWrite(node: NodeId, term: number): void {
    if (term < this.#effective)
      this.fail(`a write of term ${term} took effect after a write of term ${this.#effective}`);
    const other = this.#actor.get(term);
    if (other !== undefined && other !== node) this.fail(`${node} and ${other} write in term ${term}`);
    this.#effective = term;
    this.#actor.set(term, node);
  }

  /** Checks the state of a node after each of its steps. `others` are the other nodes that run or are suspended. */
  checkStep(node: SimNode, before: ElectorState, after: ElectorState, others: readonly SimNode[]): void {
    const { name } = node;
    if (after.term < before.term) this.fail(`${name} fell from term ${before.term} to ${after.term}`);
    if ((after.phase === 'leading') !== (after.tenure !== undefined))
      this.fail(`${name} is ${after.phase} with a tenure`);
    if (after.phase === 'claiming' && after.claim === undefined) this.fail(`${name} claims without a claim`);
    if (after.phase === 'following' && after.deadlines.election === undefined) this.fail(`${name} follows forever`);
    this.ballots.checkStep(node, after, others, this.time.now);
  }

  reportDefect(node: NodeId, message: string): void {
    this.fail(`${node} reports a defect: ${message}`);
  }
}
