import { type MapMessage, type MessageOf, decodeMessage } from '../core/codec/message.js';
import { type Config, lanConfig } from '../core/config.js';
import type { Effect } from '../core/effects.js';
import type { Hooks, NodeEvent } from '../core/hooks.js';
import { type Node, createNode } from '../core/node.js';
import { createRng } from '../core/random.js';
import { getNextWake, step } from '../core/protocol/step.js';
import type { Address, Member } from '../core/types.js';

export const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0);
export const createAddress = (last: number): Address => ({ addr: Uint8Array.of(127, 0, 0, last), port: 7946 });
export const elsewhere = createAddress(99);

/** A node named `me` that receives messages only from the test. */
export class SingleNode {
  readonly node: Node;
  now = 0;

  constructor(
    config: Partial<Config> = {},
    hooks: Hooks = {},
    private readonly rng = createRng(1),
  ) {
    this.node = createNode({ ...lanConfig, name: 'me', gossipIntervalMs: 0, pushPullIntervalMs: 0, ...config }, hooks);
    step(this.node, { kind: 'start', address: createAddress(1), meta: new Uint8Array(0) }, 0, this.rng);
    this.node.queue.reset();
  }

  hear(message: MapMessage, from = elsewhere): Effect[] {
    return this.run({ kind: 'message', from, message });
  }

  hearAlive(node: string, incarnation = 1, rest: Partial<MessageOf<'alive'>> = {}): Effect[] {
    const { addr, port } = createAddress(node === 'me' ? 1 : node.charCodeAt(0));
    return this.hear({ kind: 'alive', node, incarnation, addr, port, meta: undefined, vsn, ...rest });
  }

  suspect(node: string, incarnation = 1, from = 'x'): Effect[] {
    return this.hear({ kind: 'suspect', node, incarnation, from });
  }

  hearDead(node: string, incarnation = 1, from = 'x'): Effect[] {
    return this.hear({ kind: 'dead', node, incarnation, from });
  }

  run(event: NodeEvent): Effect[] {
    return step(this.node, event, this.now, this.rng);
  }

  /** Advances time, and wakes the node at each time that the node requests. */
  pass(ms: number): Effect[] {
    const until = this.now + ms;
    const effects: Effect[] = [];
    for (let next = getNextWake(this.node); next !== undefined && next <= until; next = getNextWake(this.node)) {
      this.now = Math.max(this.now, next);
      effects.push(...this.run({ kind: 'wake' }));
    }
    this.now = until;
    return effects;
  }

  getMember(name: string): Member {
    const member = this.node.table.get(name);
    if (member === undefined) throw new Error(`no ${name}`);
    return member;
  }

  /** The queued broadcasts as text: the kind of each message, its member and its incarnation. */
  get queued(): string[] {
    return this.node.queue.ordered.map(({ message }) => {
      const decoded = decodeMessage(message);
      if (!decoded.ok || !('incarnation' in decoded.value)) throw new Error('unexpected broadcast');
      return `${decoded.value.kind} ${decoded.value.node} ${decoded.value.incarnation}`;
    });
  }
}

export const listChanges = (effects: readonly Effect[]): string[] =>
  effects.flatMap((effect) => (effect.kind === 'member' ? [`${effect.change} ${effect.member.name}`] : []));
