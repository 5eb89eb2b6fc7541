import type { NodeId, Rng } from '@das/kernel';
import type { Timings } from '../timings.js';
import { type ElectionEffect, type Step, type AddressedMessage, type ElectionEvent, changesMax } from '../types.js';
import type { Mono, ElectorState, TimerKind, StrategyName } from '../state.js';

/**
 * Collects the new state and the effects of one call of `step`. Effects are actions such as sending a message. The caller must perform them
 * in order.
 */
export class StepContext<S extends ElectorState = ElectorState> {
  #state: S;
  readonly #effects: ElectionEffect[] = [];

  constructor(
    state: S,
    readonly now: Mono,
    readonly rng: Rng,
    readonly candidacy: StrategyHooks<S>,
  ) {
    this.#state = state;
  }

  get state(): S {
    return this.#state;
  }
  get t(): Timings {
    return this.#state.config.timings;
  }
  get self(): NodeId {
    return this.#state.config.self;
  }

  change(part: Partial<S>): void {
    this.#state = { ...this.#state, ...part };
  }

  emit(effect: ElectionEffect): void {
    this.#effects.push(effect);
  }

  /**
   * Sets a timer. A timer that was cleared or set again may still fire. `step` ignores it, because `deadlines` then contains a later time
   * or no time for this timer.
   */
  setTimer(timer: TimerKind, afterMs: number): void {
    this.#setDeadlines({ ...this.#state.deadlines, [timer]: this.now + afterMs });
    this.emit({ kind: 'setTimer', timer, afterMs });
  }

  clearTimers(...timers: readonly TimerKind[]): void {
    const deadlines = { ...this.#state.deadlines };
    for (const timer of timers) delete deadlines[timer];
    this.#setDeadlines(deadlines);
  }

  #setDeadlines(deadlines: ElectorState['deadlines']): void {
    this.#state = { ...this.#state, deadlines };
  }

  random(ms: number): number {
    return Math.floor(this.rng() * ms);
  }

  /** Sets the time after which this node campaigns if no leader sends a message. */
  waitForLeader(): void {
    const allowanceMs = Math.max(0, this.#state.quietSince - this.now);
    this.setTimer('election', allowanceMs + this.candidacy.chooseTimeoutMs(this));
  }

  /** Updates the highest known term and its holder. The term never decreases, even if messages arrive late. */
  learnTerm(term: number, holder: NodeId | undefined): void {
    const { term: known, holder: before } = this.#state;
    if (term < known || (term === known && before !== undefined)) return;
    if (term > known && before !== undefined && holder !== before) this.#noteChange();
    this.#state = { ...this.#state, term, holder, ...(term > known ? { termOver: false } : {}) };
  }

  #noteChange(): void {
    const recent = this.#state.changes.filter((at) => this.now - at < this.t.damping.windowMs);
    this.#state = { ...this.#state, changes: [...recent, this.now].slice(-changesMax) };
  }

  toStep(): Step<S> {
    return { state: this.#state, effects: this.#effects };
  }
}

/** Events that only one of the strategies uses. */
export type StrategyEvent = Extract<ElectionEvent, { kind: 'voteLoaded' | 'voteSaved' }>;

/**
 * Functions that a strategy adds to the elector, to decide which node campaigns. The elector claims the term, renews it, announces it and
 * steps down. It may call these functions in any phase except `stopped`, unless stated otherwise.
 */
export interface StrategyHooks<S extends ElectorState> {
  readonly name: StrategyName;
  /** If true, this node replaces another leader only after its term has expired in the store, or after it has resigned. */
  readonly waitsForExpiry?: boolean;
  /** If true, the timeout for a leader grows with the delay that it reports for its event loop. */
  readonly waitsForBusyLeader?: boolean;
  /** Returns false for a live node that can never lead. By default, every node can. */
  canLead?(state: S, node: NodeId): boolean;
  /** Returns the state of a node that has not started. */
  createState(elector: ElectorState): S;
  onStarted(context: StepContext<S>): void;
  /** Returns the time for which a follower waits for a leader before {@link campaign} (ms). It is random and changes with each call. */
  chooseTimeoutMs(context: StepContext<S>): number;
  /**
   * Called when no leader is known and this node is an eligible follower whose turn it is. The strategy either campaigns now, or waits
   * for a leader again.
   */
  campaign(context: StepContext<S>): void;
  /** Handles a message of this strategy. Ignores messages of other strategies. */
  onMessage(context: StepContext<S>, message: AddressedMessage): void;
  /** Handles an expired timer of this strategy. */
  onTimer(context: StepContext<S>, timer: TimerKind): void;
  onReplied(context: StepContext<S>, event: StrategyEvent): void;
  onMemberLost(context: StepContext<S>, node: NodeId): void;
  /** This node has accepted another node as leader. The strategy stops its own campaign. `voters` are the nodes that elected the leader. */
  onLeaderAccepted(context: StepContext<S>, leader: NodeId, voters: readonly NodeId[] | undefined): void;
  /**
   * This node leads, because the store granted a term that this node claimed earlier. The strategy ends any campaign that this node has
   * started since the claim.
   */
  onBecameLeader(context: StepContext<S>): void;
  /** The leader resigned. `to` is the successor that it named. */
  onLeaderResigned(context: StepContext<S>, leader: NodeId, to: NodeId | undefined): void;
  /**
   * Returns the time until which this node may lead because it has a majority (`raft`). Other strategies return infinity.
   * After that time, the elector neither claims a term nor leads.
   */
  getQuorumLeaseUntil(state: S): Mono;
  /**
   * This node stopped campaigning or leading. Releases its votes (`raft`), if it has any, and names `to` as successor.
   */
  release(context: StepContext<S>, to: NodeId | undefined): void;
  /** Returns the node that should lead next if this node resigns voluntarily. */
  findSuccessor(context: StepContext<S>): NodeId | undefined;
  /** Returns a readable reason why no node leads, if too few other nodes take part in the election. */
  describeBlockingVoters(state: S): string | undefined;
  /** Returns a readable reason if this node cannot vote or lead, because other nodes have a different list of voters. */
  describeMismatch?(state: S): string | undefined;
}
