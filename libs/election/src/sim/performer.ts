import type { NodeId, Rng } from '@das/kernel';
import type { Vote } from '../core/raft/types.js';
import type { ElectionEffect, ElectionMessage, ElectionEvent } from '../core/types.js';
import type { SimNode } from './sim-node.js';
import { formatEffect } from './format-effect.js';
import type { Mutation } from './world-options.js';
import type { InvariantChecker } from './invariant-checker.js';
import type { Links } from './links.js';
import type { SimKv } from './sim-kv.js';
import type { Asker, SimStore } from './sim-store.js';
import type { VirtualTime } from './virtual-time.js';

type Of<K extends ElectionEffect['kind']> = Extract<ElectionEffect, { kind: K }>;

/** The parts of the simulation on which effects act. */
interface PerformerHost {
  readonly time: VirtualTime;
  readonly rng: Rng;
  readonly links: Links;
  readonly store: SimStore;
  readonly kv: SimKv;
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
    private readonly world: PerformerHost,
    private readonly weaken: Mutation,
  ) {}

  perform(node: SimNode, effect: ElectionEffect): void {
    const { world } = this;
    const { name } = node;
    switch (effect.kind) {
      case 'send':
        return this.#sendOne(node, effect);
      case 'announce':
        return this.#announce(node, effect);
      case 'claimTerm':
        world.say(`${name}: claims a term above ${effect.above}`);
        return world.store.claim(world.toAsker(node), effect.above);
      case 'renewTerm':
        return world.store.renew(world.toAsker(node), effect.term);
      case 'loadVote':
        return this.#load(node);
      case 'saveVote':
        return this.#save(node, effect.vote);
      case 'performKvRequest':
        if (effect.ask.op !== 'readRecord') world.say(`${name}: ${JSON.stringify(effect.ask)}`);
        return world.kv.ask(world.toAsker(node), effect.id, effect.ask);
      case 'setTimer':
        return this.#setTimer(node, effect);
      case 'steppedUp':
        world.say(`${name}: leads in term ${effect.term}`);
        return world.checker.checkStepUp(name, effect.term);
      case 'steppedDown':
        return world.say(`${name}: no longer leads in term ${effect.term} (${effect.reason})`);
      case 'log':
        return world.say(`${name}: ${effect.message}`);
      case 'defect':
        return world.checker.reportDefect(name, effect.message);
    }
  }

  #sendOne(node: SimNode, { to, message }: Of<'send'>): void {
    const { world } = this;
    const text = formatEffect(to, message);
    if (text !== undefined) world.say(`${node.name}: ${text}`);
    if (message.kind === 'voteReply') world.checker.ballots.checkVote(node.name, message, to);
    this.#send(node.name, to, message);
  }

  #announce(node: SimNode, { term, resigned, to }: Of<'announce'>): void {
    const { world } = this;
    const { name } = node;
    if (resigned) world.say(`${name}: Coordinator, term ${term} resigned${to === undefined ? '' : ` for ${to}`}`);
    else this.#write(node, term);
    for (const other of world.names)
      this.#send(name, other as NodeId, { kind: 'coordinator', leader: name, term, resigned, to });
  }

  /**
   * Simulates a write of a leader. The leader decides now to write, and the write reaches the store after a delay. If the process is
   * suspended in between, it sends the write when it continues.
   */
  #write(node: SimNode, term: number): void {
    const { world } = this;
    world.checker.checkWrite(node.name, term, node.clock.toMono(world.time.now));
    const { life } = node;
    const send = (): void => {
      const current = world.getNode(node.name);
      if (current.life !== life || !current.up) return;
      if (current.paused) return world.time.runAfter(world.links.chooseDelay() + 10, send);
      world.time.runAfter(world.links.chooseDelay(), () => world.store.act(node.name, term));
    };
    world.time.runAfter(world.links.chooseDelay(), send);
  }

  #send(from: NodeId, to: NodeId, message: ElectionMessage): void {
    const { world } = this;
    if (!world.names.includes(to)) return;
    const { life } = world.getNode(to);
    for (let copies = world.links.countCopies(from, to); copies > 0; copies -= 1) {
      world.time.runAfter(world.links.chooseDelay(), () => world.deliver(to, life, { kind: 'message', message }));
    }
  }

  #load({ name, life, disk }: SimNode): void {
    const { world } = this;
    world.time.runAfter(world.rng() * syncMaxMs, () => {
      const found = disk.load();
      const vote: Vote | 'empty' | 'corrupt' =
        this.weaken.noPersistence === true ? { round: 0, votedFor: undefined } : found;
      if (typeof vote !== 'string' && this.weaken.noPersistence !== true)
        world.checker.ballots.checkStoredRound(name, vote.round);
      world.deliver(name, life, { kind: 'voteLoaded', vote });
    });
  }

  #save({ name, life, disk }: SimNode, vote: Vote): void {
    const { world } = this;
    if (this.weaken.noPersistence !== true) disk.write(vote);
    world.time.runAfter(world.rng() * syncMaxMs, () => {
      const node = world.getNode(name);
      if (node.life !== life || !node.up) return;
      if (this.weaken.noPersistence !== true) {
        disk.sync();
        world.checker.ballots.checkStoredRound(name, vote.round);
      }
      world.deliver(name, life, { kind: 'voteSaved', vote, ok: true });
    });
  }

  #setTimer(node: SimNode, effect: Of<'setTimer'>): void {
    const { world } = this;
    const { name, life, clock } = node;
    // Timers are never cancelled, so the simulation also tests that stale timers are harmless. If the clock of the node is not exact, the
    // timer fires slightly late, so that its deadline has passed by that clock.
    const wait = clock.toWorldDuration(effect.afterMs) + (clock.rate === 1 ? 0 : 0.01);
    world.time.runAfter(wait, () => world.deliver(name, life, { kind: 'timer', timer: effect.timer }));
  }
}
