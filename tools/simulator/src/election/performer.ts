import type { NodeId, Rng } from '@das/kernel';
import type { Vote, ElectionEffect, ElectionMessage, ElectionEvent } from '@das/election';
import type { SimNode } from './sim-node.js';
import { formatEffect } from './format-effect.js';
import type { Mutation } from './cluster-options.js';
import type { InvariantChecker } from './invariant-checker.js';
import type { Links } from './links.js';
import type { Asker, SimStore } from './sim-store.js';
import type { VirtualTime } from '@das/memberlist/testing';

type Of<K extends ElectionEffect['kind']> = Extract<ElectionEffect, { kind: K }>;

/** The parts of the simulation on which effects act. */
interface PerformerHost {
  readonly time: VirtualTime;
  readonly rng: Rng;
  readonly links: Links;
  readonly store: SimStore;
  readonly checker: InvariantChecker;
  readonly names: readonly string[];
  say(text: string): void;
  getNode(name: string): SimNode;
  toAsker(node: SimNode): Asker;
  deliver(name: NodeId, life: number, event: ElectionEvent): void;
}

/** Maximum time that the simulated disk needs to save a vote (ms). */
const syncMaxMs = 12;

/** Does what the simulated nodes decide, for example sends their messages. Messages can be lost, delayed or duplicated. */
export class Performer {
  constructor(
    private readonly cluster: PerformerHost,
    private readonly mutation: Mutation,
  ) {}

  perform(node: SimNode, effect: ElectionEffect): void {
    const { cluster } = this;
    const { name } = node;
    switch (effect.kind) {
      case 'send':
        return this.#sendOne(node, effect);
      case 'announce':
        return this.#announce(node, effect);
      case 'claimTerm':
        cluster.say(
          `${name}: claims a term above ${effect.above}${effect.ifExpired === true ? ' if it has expired' : ''}`,
        );
        return cluster.store.claim(cluster.toAsker(node), effect);
      case 'renewTerm':
        return cluster.store.renew(cluster.toAsker(node), effect.term);
      case 'loadVote':
        return this.#load(node);
      case 'saveVote':
        return this.#save(node, effect.vote);
      case 'setTimer':
        return this.#setTimer(node, effect);
      case 'steppedUp':
        cluster.say(`${name}: leads in term ${effect.term}`);
        return cluster.checker.checkStepUp(name, effect.term);
      case 'steppedDown':
        return cluster.say(`${name}: no longer leads in term ${effect.term} (${effect.reason})`);
      case 'log':
        return cluster.say(`${name}: ${effect.message}`);
      case 'defect':
        return cluster.checker.reportDefect(name, effect.message);
    }
  }

  #sendOne(node: SimNode, { to, message }: Of<'send'>): void {
    const { cluster } = this;
    const text = formatEffect(to, message);
    if (text !== undefined) cluster.say(`${node.name}: ${text}`);
    if (message.kind === 'voteReply') cluster.checker.ballots.checkVote(node.name, message, to);
    this.#send(node.name, to, message);
  }

  #announce(node: SimNode, { term, resigned, to, lagMs }: Of<'announce'>): void {
    const { cluster } = this;
    const { name } = node;
    if (resigned) cluster.checker.recordResignation(term);
    if (resigned) cluster.say(`${name}: Coordinator, term ${term} resigned${to === undefined ? '' : ` for ${to}`}`);
    else this.#write(node, term);
    for (const other of cluster.names)
      this.#send(name, other as NodeId, { kind: 'coordinator', leader: name, term, resigned, to, lagMs });
  }

  /**
   * Simulates a write of a leader. The leader decides now to write, and the write reaches the store after a delay. If the process is
   * suspended in between, it sends the write when it continues.
   */
  #write(node: SimNode, term: number): void {
    const { cluster } = this;
    cluster.checker.checkWrite(node.name, term, node.clock.toMono(cluster.time.now));
    const { life } = node;
    const send = (): void => {
      const current = cluster.getNode(node.name);
      if (current.life !== life || !current.up) return;
      if (current.paused) return void cluster.time.callAfter(cluster.links.chooseDelay() + 10, send);
      cluster.time.callAfter(cluster.links.chooseDelay(), () => cluster.store.act(node.name, term));
    };
    cluster.time.callAfter(cluster.links.chooseDelay(), send);
  }

  #send(from: NodeId, to: NodeId, message: ElectionMessage): void {
    const { cluster } = this;
    if (!cluster.names.includes(to)) return;
    const { life } = cluster.getNode(to);
    for (let copies = cluster.links.countCopies(from, to); copies > 0; copies -= 1) {
      cluster.time.callAfter(cluster.links.chooseDelay(), () =>
        cluster.deliver(to, life, { kind: 'message', message }),
      );
    }
  }

  #load({ name, life, disk }: SimNode): void {
    const { cluster } = this;
    cluster.time.callAfter(cluster.rng() * syncMaxMs, () => {
      const found = disk.load();
      const vote: Vote | 'empty' | 'corrupt' =
        this.mutation.noPersistence === true ? { round: 0, votedFor: undefined } : found;
      if (typeof vote !== 'string' && this.mutation.noPersistence !== true)
        cluster.checker.ballots.checkStoredRound(name, vote.round);
      cluster.deliver(name, life, { kind: 'voteLoaded', vote });
    });
  }

  #save({ name, life, disk }: SimNode, vote: Vote): void {
    const { cluster } = this;
    if (this.mutation.noPersistence !== true) disk.write(vote);
    cluster.time.callAfter(cluster.rng() * syncMaxMs, () => {
      const node = cluster.getNode(name);
      if (node.life !== life || !node.up) return;
      if (this.mutation.noPersistence !== true) {
        disk.sync();
        cluster.checker.ballots.checkStoredRound(name, vote.round);
      }
      cluster.deliver(name, life, { kind: 'voteSaved', vote, ok: true });
    });
  }

  #setTimer(node: SimNode, effect: Of<'setTimer'>): void {
    const { cluster } = this;
    const { name, life, clock } = node;
    // Timers are never cancelled, so the simulation also tests that stale timers are harmless. If the clock of the node is not exact, the
    // timer fires slightly late, so that its deadline has passed by that clock.
    const wait = clock.toTrueDuration(effect.afterMs) + (clock.rate === 1 ? 0 : 0.01);
    cluster.time.callAfter(wait, () => cluster.deliver(name, life, { kind: 'timer', timer: effect.timer }));
  }
}
