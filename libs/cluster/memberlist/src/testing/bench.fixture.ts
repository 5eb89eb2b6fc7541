import { type MapMessage, type Message, decodeMessage } from '../core/codec/message.js';
import type { Config } from '../core/config.js';
import type { Effect } from '../core/effects.js';
import type { Hooks, NodeEvent } from '../core/hooks.js';
import { createRng } from '../core/random.js';
import { SingleNode, createAddress, vsn } from './single-node.fixture.js';

/** A datagram sent by the node under test. */
export interface Sent {
  readonly to: number;
  readonly messages: readonly Message[];
  readonly at: number;
  readonly crc: boolean;
}

/** A node named `me` at 127.0.0.1. Its peers p2, p3 … at 127.0.0.2, 127.0.0.3 … never reply. The test sends messages in their name. */
export class Bench extends SingleNode {
  readonly sent: Sent[] = [];
  readonly effects: Effect[] = [];

  constructor(peers: number, config: Partial<Config> = {}, hooks: Hooks = {}, peerVsn = vsn) {
    super(config, hooks, createRng(9));
    for (let i = 2; i < peers + 2; i++) {
      this.hear({ kind: 'alive', node: `p${i}`, incarnation: 1, ...createAddress(i), meta: undefined, vsn: peerVsn });
    }
    this.node.queue.reset();
  }

  override hear(message: MapMessage, from = createAddress(200)): Effect[] {
    return super.hear(message, from);
  }

  override run(event: NodeEvent): Effect[] {
    const effects = super.run(event);
    for (const effect of effects) {
      this.effects.push(effect);
      if (effect.kind !== 'packet') continue;
      const messages = effect.messages
        .map((bytes) => decodeMessage(bytes))
        .flatMap((decoded) => (decoded.ok ? [decoded.value] : []));
      this.sent.push({ to: effect.to.addr[3] ?? 0, messages, at: this.now, crc: effect.crc });
    }
    return effects;
  }

  /** Advances time until a probe starts. Returns its ping. */
  waitForPing(): Sent & { readonly seqNo: number } {
    for (let waited = 0; waited < 10_000; waited++) {
      const began = this.sent.length;
      this.pass(1);
      const ping = this.sent.slice(began).find(({ messages }) => messages[0]?.kind === 'ping');
      if (ping !== undefined && ping.messages[0]?.kind === 'ping') return { ...ping, seqNo: ping.messages[0].seqNo };
    }
    throw new Error('no ping');
  }

  getState(peer: number): string | undefined {
    return this.node.table.get(`p${peer}`)?.state;
  }

  get score(): number {
    return this.node.awareness.score;
  }

  /** Describes the datagrams in {@link sent} from this index on: the kinds of their messages, and their receivers. */
  listSentSince(index: number): string[] {
    return this.sent.slice(index).map(({ to, messages }) => `${messages.map(({ kind }) => kind).join('+')} → ${to}`);
  }
}
