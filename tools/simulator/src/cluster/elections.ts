import {
  type ElectionEffect,
  type ElectionEvent,
  type ElectionStrategy,
  type ElectorState as ElectionState,
  defaultTimings,
  claimOptions,
  readTermAgainMs,
  renewOptions,
  toCoordinatorBody,
} from '@das/election';
import { Fault } from '@das/contracts';
import { type NodeId, assertNever } from '@das/kernel';
import type { SimDisk } from '../election/sim-disk.js';
import type { Environment } from './environment.js';
import type { Process } from './machine.js';

type Of<K extends ElectionEffect['kind']> = Extract<ElectionEffect, { kind: K }>;

/** Maximum time to write a vote to the disk (ms). */
const syncMaxMs = 12;

/**
 * Runs the elections on one simulated machine. Passes events to the election strategy, and executes the effects that the strategy returns.
 */
export class Election {
  state: ElectionState;

  constructor(
    private readonly cluster: Environment,
    readonly process: Process,
    readonly strategy: ElectionStrategy,
    private readonly disk: SimDisk,
    instance: string,
  ) {
    this.state = strategy.createState({
      self: process.name,
      instance,
      priorities: {},
      voters: cluster.voters,
      preempt: true,
      timings: defaultTimings,
    });
  }

  start(): void {
    this.handle({ kind: 'started' });
    this.#readTerm();
  }

  handle(event: ElectionEvent): void {
    const before = this.state.term;
    const { state, effects } = this.strategy.step(this.state, event, this.process.readClock(), this.cluster.rng);
    this.state = state;
    if (state.term < before) this.cluster.fail(`${this.process.name} fell from term ${before} to ${state.term}`);
    if (state.term > this.cluster.store.data.term)
      this.cluster.fail(`${this.process.name} knows term ${state.term}, which the store did not grant`);
    for (const effect of effects) this.#perform(effect);
  }

  /** Returns the leader that this node knows. */
  findLeader(): NodeId | undefined {
    return this.strategy.findLeader(this.state, this.process.readClock()).leader;
  }
  isActing(): boolean {
    return this.process.readClock() < this.strategy.getTrustedUntil(this.state);
  }

  #perform(effect: ElectionEffect): void {
    const { cluster, process } = this;
    switch (effect.kind) {
      case 'send':
        return cluster.sendMessage(process.name, effect.to, { kind: 'message', message: effect.message });
      case 'announce':
        return this.#announce(effect);
      case 'claimTerm':
        return this.#claim(effect);
      case 'renewTerm':
        return this.#renew(effect.term);
      case 'loadVote':
        return process.runAfter(cluster.rng() * syncMaxMs, () =>
          this.handle({ kind: 'voteLoaded', vote: this.disk.load() }),
        );
      case 'saveVote':
        return this.#save(effect);
      case 'setTimer':
        return process.runAfter(effect.afterMs, () => this.handle({ kind: 'timer', timer: effect.timer }));
      case 'steppedUp':
        return cluster.say(() => `${process.name}: leads in term ${effect.term}`);
      case 'steppedDown':
        return cluster.say(() => `${process.name}: no longer leads in term ${effect.term} (${effect.reason})`);
      case 'log':
        return cluster.say(() => `${process.name}: ${effect.message}`);
      case 'defect':
        return cluster.fail(`${process.name} reports a defect: ${effect.message}`);
      default:
        return assertNever(effect);
    }
  }

  #announce(effect: Of<'announce'>): void {
    const { cluster, process } = this;
    const voters = this.strategy.name === 'raft' ? cluster.voters : undefined;
    cluster.sendCoordinator(process, toCoordinatorBody(effect, process.name, process.readClock(), voters));
  }

  #claim({ above, ifExpired }: Of<'claimTerm'>): void {
    const node = this.process.name;
    this.cluster.store.ask(this.process, 'claimTerm', { node, above, ifExpired }, claimOptions, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault) return this.handle({ kind: 'claimFailed', above });
      this.handle({ kind: 'termClaimed', above, ...outcome.reply });
    });
  }

  #renew(asked: number): void {
    const node = this.process.name;
    this.cluster.store.ask(this.process, 'renewTerm', { node, term: asked }, renewOptions, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault) return this.handle({ kind: 'renewFailed', asked });
      this.handle({ kind: 'renewed', asked, ...outcome.reply });
    });
  }

  #readTerm(): void {
    this.cluster.store.ask(this.process, 'currentTerm', {}, claimOptions, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault)
        return this.process.runAfter(readTermAgainMs, () => this.#readTerm());
      this.handle({ kind: 'termSeen', term: outcome.reply.term, leader: outcome.reply.leader });
    });
  }

  #save({ vote }: Of<'saveVote'>): void {
    this.disk.write(vote);
    this.process.runAfter(this.cluster.rng() * syncMaxMs, () => {
      this.disk.sync();
      this.handle({ kind: 'voteSaved', vote, ok: true });
    });
  }
}
