import { sortMessages } from '../core/codec/in-order.js';
import { encodeUser } from '../core/codec/message.js';
import { decodePacket, encodePackets } from '../core/codec/packet.js';
import type { PushPull } from '../core/codec/stream-message.js';
import { calculateWireOverhead } from '../core/codec/wire.js';
import type { Config } from '../core/config.js';
import type { Effect } from '../core/effects.js';
import type { Hooks, NodeEvent } from '../core/hooks.js';
import { type Node, createNode } from '../core/node.js';
import { createPushPull } from '../core/protocol/push-pull.js';
import { getNextWake, step } from '../core/protocol/step.js';
import type { Address, Rng } from '../core/types.js';
import { Alarm } from './alarm.js';
import { RequestResponder } from './request-responder.js';
import type { ExchangeContext, ExchangeResult } from './exchange.js';
import { type ExchangeRequest, Exchanges } from './exchanges.js';
import { type EngineListener, type EngineNote, notifyListener } from './listener.js';
import { Pending } from './pending.js';

/** The configuration, the callbacks and the environment of a node. */
export interface EngineOptions extends ExchangeContext {
  readonly config: Config;
  readonly hooks: Omit<Hooks, 'wireOverhead'>;
  readonly rng: Rng;
  readonly listener: EngineListener;
}

/** Called once when an operation has ended. If it failed, `problem` is the reason. */
export type Done = (problem?: string) => void;

const closedProblem = 'the node was closed';

/**
 * Runs one node: passes events, the time and random numbers to the core, and performs the effects that the core returns. It makes no
 * decisions itself.
 */
export class Engine {
  readonly #node: Node;
  readonly #responder: RequestResponder;
  readonly #exchanges: Exchanges;
  readonly #alarm: Alarm;
  readonly #broadcasts = new Pending<string | undefined>();
  readonly #pings = new Pending<number | undefined>();
  readonly #effects: Effect[] = [];
  #performing = false;
  #closed = false;

  constructor(private readonly options: EngineOptions) {
    const { config, hooks, wire } = options;
    this.#node = createNode(config, { ...hooks, wireOverhead: () => calculateWireOverhead(wire) });
    this.#exchanges = new Exchanges(options);
    this.#alarm = new Alarm(options.clock, config.probeTimeoutMs / 2, {
      wake: () => this.#catchErrors(() => void this.#run({ kind: 'wake' })),
      onPause: (lateMs) => this.#catchErrors(() => void this.#run({ kind: 'paused', lateMs })),
    });
    this.#responder = new RequestResponder(options, {
      name: config.name,
      tcpTimeoutMs: config.tcpTimeoutMs,
      createPushPull: (join) => createPushPull(this.#node, join),
      merge: (remote) => void this.#merge(remote),
      onUserMessage: (payload) => this.#perform([{ kind: 'userMessage', payload }]),
      note: (note) => this.#note(note),
    });
  }

  /** State of the node. Do not change it. */
  get node(): Node {
    return this.#node;
  }

  /** Announces the node at the address of its transport, and starts it. */
  start(meta: Uint8Array): void {
    const { transport } = this.options;
    transport.listen({
      onPacket: (bytes, from) => this.#catchErrors(() => this.#handlePacket(bytes, from)),
      stream: (stream) => {
        const handler = this.#responder.accept(stream);
        return {
          onData: (bytes) => this.#catchErrors(() => handler.onData(bytes)),
          onClosed: (end) => handler.onClosed(end),
        };
      },
      onProblem: (detail) => this.#note({ code: 'transport', detail }),
    });
    this.#run({ kind: 'start', address: transport.address, meta });
  }

  /** Exchanges the complete member lists with the node at an address. `join`: whether this node joins the cluster of that node. */
  pushPull(to: Address, join: boolean, done: Done): void {
    const message = createPushPull(this.#node, join);
    this.#exchange({ to, message, deadline: this.#getStreamDeadline(), awaitsAnswer: true }, (result) => {
      if (!result.ok) done(result.problem);
      else if (result.answer?.kind !== 'pushPull')
        done(`expected a push/pull, got ${result.answer?.kind ?? 'nothing'}`);
      else done(this.#merge({ ...result.answer, join }));
    });
  }

  /** Announces that this node leaves. Calls `done` when the message has been sent often enough. */
  leave(done: Done): void {
    if (this.#closed) return done(closedProblem);
    this.#run({ kind: 'leave', token: this.#broadcasts.add(done) });
  }

  /** Broadcasts new attributes. Calls `done` when they have been sent often enough. */
  update(meta: Uint8Array, done: Done): void {
    if (this.#closed) return done(closedProblem);
    this.#run({ kind: 'update', meta, token: this.#broadcasts.add(done) });
  }

  /** Measures one round trip. The result is undefined if there is no ack within the probe timeout. */
  ping(to: Address, node: string, done: (rttMs: number | undefined) => void): void {
    if (this.#closed) return done(undefined);
    this.#run({ kind: 'ping', to, node, id: this.#pings.add(done) });
  }

  /** Sends one user message in a datagram. */
  sendPacket(to: Address, payload: Uint8Array): void {
    this.#perform([{ kind: 'packet', to, messages: [encodeUser(payload)], crc: false }]);
  }

  /** Sends a user message over a stream. Calls `done` when the other side has closed the stream or the exchange has failed. */
  sendStream(to: Address, payload: Uint8Array, done: Done): void {
    const message = { kind: 'user', payload } as const;
    this.#exchange({ to, message, deadline: this.#getStreamDeadline(), awaitsAnswer: false }, (result) =>
      done(result.ok ? undefined : result.problem),
    );
  }

  /** Stops the node at once, without notifying other nodes. The caller must close the transport. */
  close(): void {
    this.#closed = true;
    this.#alarm.cancel();
    this.#responder.close();
    this.#exchanges.abort();
    this.#broadcasts.settleAll(closedProblem);
    this.#pings.settleAll(undefined);
  }

  #handlePacket(bytes: Uint8Array, from: Address): void {
    if (this.#closed) return;
    const packet = decodePacket(bytes, this.options.wire);
    for (const { code, detail } of packet.faults) this.#note({ code: `wire.${code}`, detail, peer: from });
    for (const message of sortMessages(packet.messages)) this.#run({ kind: 'message', from, message });
  }

  #merge(remote: PushPull): string | undefined {
    const effects = this.#run({ kind: 'pushPull', remote });
    return effects.find((effect) => effect.kind === 'mergeRefused')?.reason;
  }

  #run(event: NodeEvent): readonly Effect[] {
    if (this.#closed) return [];
    try {
      const effects = step(this.#node, event, this.options.clock.now(), this.options.rng);
      this.#perform(effects);
      return effects;
    } finally {
      // The timer must be set even if a delegate threw. Otherwise, this node would stop, and other nodes would declare it dead.
      if (!this.#closed) this.#alarm.arm(getNextWake(this.#node));
    }
  }

  /**
   * Performs the effects in order. If an effect causes another step, the effects of that step wait until the current effects have been
   * performed. So listeners receive all changes in the right order.
   */
  #perform(effects: readonly Effect[]): void {
    this.#effects.push(...effects);
    if (this.#performing) return;
    this.#performing = true;
    try {
      for (let effect = this.#effects.shift(); effect !== undefined; effect = this.#effects.shift()) {
        const next = effect;
        this.#catchErrors(() => this.#performEffect(next));
      }
    } finally {
      this.#performing = false;
    }
  }

  #performEffect(effect: Effect): void {
    switch (effect.kind) {
      case 'packet':
        return this.#send(effect);
      case 'streamPing':
        return this.#streamPing(effect);
      case 'pushPull':
        return this.pushPull(effect.to, false, (problem) => {
          if (problem !== undefined) this.#note({ code: 'pushPull', detail: problem, peer: effect.to });
        });
      case 'pinged':
        return this.#pings.settle(effect.id, effect.rttMs);
      case 'broadcastDone':
        return this.#broadcasts.settle(effect.token, undefined);
      default:
        return notifyListener(this.options.listener, effect);
    }
  }

  #send({ to, messages, crc, probe }: Extract<Effect, { kind: 'packet' }>): void {
    const { transport, wire } = this.options;
    const fail = (seqNo: number): void => this.#catchErrors(() => void this.#run({ kind: 'sendFailed', seqNo }));
    const failed = probe === undefined ? undefined : (): void => fail(probe);
    for (const datagram of encodePackets(messages, crc, wire)) transport.sendPacket(to, datagram, failed);
  }

  #streamPing({ to, node, seqNo, deadline }: Extract<Effect, { kind: 'streamPing' }>): void {
    const { addr, port, name } = this.#node.self;
    const message = { kind: 'ping', seqNo, node, sourceAddr: addr, sourcePort: port, sourceNode: name } as const;
    this.#exchange({ to, message, deadline, awaitsAnswer: true }, (result) => {
      const answered = result.ok && result.answer?.kind === 'ack' && result.answer.seqNo === seqNo;
      this.#run({ kind: 'streamPinged', seqNo, answered });
    });
  }

  #exchange(request: ExchangeRequest, done: (result: ExchangeResult) => void): void {
    if (this.#closed) return done({ ok: false, problem: closedProblem });
    this.#exchanges.begin(request, (result) => this.#catchErrors(() => done(result)));
  }

  #getStreamDeadline(): number {
    return this.options.clock.now() + this.options.config.tcpTimeoutMs;
  }

  #note(note: EngineNote): void {
    try {
      this.options.listener.note(note);
    } catch {
      // The listener itself failed, so there is no one to report the error to.
    }
  }

  /** Reports an exception as a note, so that a bug in this library or in a listener does not stop the node. */
  #catchErrors(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#note({ code: 'internal', detail: error instanceof Error ? (error.stack ?? error.message) : String(error) });
    }
  }
}
