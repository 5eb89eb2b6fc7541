import { claimTerm, coordinator, currentTerm, renewTerm } from '@das/contracts';
import {
  type ElectionEffect,
  type ElectionEvent,
  type TimerKind,
  type Vote,
  type VoteStore,
  claimOptions,
  readTermAgainMs,
  renewOptions,
  toCoordinatorBody,
} from '@das/election';
import { type Cancel, type NodeId, assertNever, getErrorMessage } from '@das/kernel';
import type { ServiceContext } from '@das/platform';
import { sendToNode } from './messages.js';

/** Performs the effects of an election strategy: sends its messages and requests, and sets its timers. The replies return as events. */
export class StrategyEffects {
  readonly #timers = new Map<TimerKind | 'readTerm', Cancel>();
  #isStoreUnavailable = false;
  #stopped = false;

  /** `voters`: the nodes that vote, if the strategy is `raft`. Only this strategy uses `votes`. */
  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'bus' | 'clock' | 'log'>,
    private readonly voters: readonly NodeId[] | undefined,
    private readonly votes: VoteStore,
    private readonly handle: (event: ElectionEvent) => void,
  ) {}

  /** Cancels all timers. */
  stop(): void {
    this.#stopped = true;
    for (const cancel of this.#timers.values()) cancel();
    this.#timers.clear();
  }

  perform(effect: ElectionEffect): void {
    const { bus, clock, log, node } = this.context;
    switch (effect.kind) {
      case 'send':
        return sendToNode(bus, effect.to, effect.message);
      case 'announce':
        return bus.publish(coordinator, toCoordinatorBody(effect, node, clock.monotonic(), this.voters));
      case 'claimTerm':
        return void this.#claim(effect);
      case 'renewTerm':
        return void this.#renew(effect.term);
      case 'loadVote':
        return void this.#loadVote();
      case 'saveVote':
        return void this.#saveVote(effect.vote);
      case 'setTimer':
        return this.#setTimer(effect.timer, effect.afterMs, () => this.handle({ kind: 'timer', timer: effect.timer }));
      case 'steppedUp':
        return log.info({ term: effect.term }, `${node} leads in term ${effect.term}`);
      case 'steppedDown':
        return log.info({ term: effect.term, reason: effect.reason }, `${node} no longer leads in term ${effect.term}`);
      case 'log':
        return log[effect.level]({}, effect.message);
      case 'defect':
        return log.error({}, effect.message);
      default:
        return assertNever(effect);
    }
  }

  /**
   * Requests the next term from the store. If the reply to a successful claim is lost, the request is repeated. The store rejects the
   * repeated claim, and names this node as leader. The strategy then claims the next term.
   */
  async #claim({ above, ifExpired }: Extract<ElectionEffect, { kind: 'claimTerm' }>): Promise<void> {
    const { bus, node } = this.context;
    try {
      const { body } = await bus.request(claimTerm, { node, above, ifExpired }, claimOptions);
      this.#reportStore(true);
      this.handle({ kind: 'termClaimed', above, ...body });
    } catch (error) {
      this.#reportStore(false, error);
      this.handle({ kind: 'claimFailed', above });
    }
  }

  async #renew(asked: number): Promise<void> {
    const { bus, node } = this.context;
    try {
      const { body } = await bus.request(renewTerm, { node, term: asked }, renewOptions);
      this.#reportStore(true);
      this.handle({ kind: 'renewed', asked, ...body });
    } catch (error) {
      this.#reportStore(false, error);
      this.handle({ kind: 'renewFailed', asked });
    }
  }

  /** Reads the current term from the store. If this fails, repeats the request later. */
  readTerm(): void {
    this.context.bus.request(currentTerm, {}, claimOptions).then(
      ({ body: { term, leader } }) => this.handle({ kind: 'termSeen', term, leader }),
      () => {
        if (!this.#stopped) this.#setTimer('readTerm', readTermAgainMs, () => this.readTerm());
      },
    );
  }

  /** Logs when the store becomes unavailable, and when it is available again. Does not log every failed request. */
  #reportStore(isReachable: boolean, error?: unknown): void {
    if (isReachable !== this.#isStoreUnavailable) return;
    this.#isStoreUnavailable = !isReachable;
    if (isReachable) this.context.log.info({}, 'the results-store is available again');
    else
      this.context.log.warn(
        { error: getErrorMessage(error) },
        'the results-store is unavailable; no node can lead until it replies',
      );
  }

  async #loadVote(): Promise<void> {
    const vote = await this.votes.load();
    this.handle({ kind: 'voteLoaded', vote });
  }

  async #saveVote(vote: Vote): Promise<void> {
    const failed = await this.votes.save(vote).then(() => undefined, getErrorMessage);
    if (failed !== undefined)
      this.context.log.error(
        { error: failed },
        'this node cannot store its vote, so it does not vote; check the disk and the permissions of DAS_HOME',
      );
    this.handle({ kind: 'voteSaved', vote, ok: failed === undefined });
  }

  #setTimer(timer: TimerKind | 'readTerm', afterMs: number, fire: () => void): void {
    this.#timers.get(timer)?.();
    this.#timers.set(timer, this.context.clock.callAfter(afterMs, fire));
  }
}
