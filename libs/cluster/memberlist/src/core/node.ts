import { type Cidr, parseCidr } from './address.js';
import { BroadcastQueue } from './broadcast-queue.js';
import { noBytes } from './codec/bytes.js';
import type { Config } from './config.js';
import type { Effect } from './effects.js';
import type { Hooks } from './hooks.js';
import { MemberTable } from './member-table.js';
import type { Suspicion } from './suspicion.js';
import { Timers } from './timers.js';
import { getRetransmitLimit } from './timing.js';
import type { Address, Member, Rng } from './types.js';
import { encodeVersions } from './versions.js';

/**
 * Stores the time of the last direct contact with each member. A ping or an ack from a member proves that the member is alive. Only members
 * in the member table have an entry. The entry is removed together with the member.
 */
export class Evidence {
  readonly #last = new Map<string, number>();

  recordContact(name: string, now: number): void {
    this.#last.set(name, now);
  }

  /** Returns the time of the last contact, or minus infinity if there was no contact. */
  getLastContact(name: string): number {
    return this.#last.get(name) ?? Number.NEGATIVE_INFINITY;
  }

  remove(name: string): void {
    this.#last.delete(name);
  }
}

/**
 * The health score of this node: 0 is healthy. With a higher score, this node waits longer for replies, because the timeouts are multiplied
 * by score + 1 (Lifeguard §IV-A, LHA-Probe).
 */
export class Awareness {
  #score = 0;

  /** `maxMultiplier`: the score is always below this number. */
  constructor(private readonly maxMultiplier: number) {}

  /** The score, from 0 to `maxMultiplier` − 1. */
  get score(): number {
    return this.#score;
  }

  /** Adds `delta` to the score, but keeps the score in its range. */
  apply(delta: number): void {
    this.#score = Math.min(Math.max(this.#score + delta, 0), this.maxMultiplier - 1);
  }

  /** Returns the timeout multiplied by score + 1, in the same unit. */
  scale(timeout: number): number {
    return timeout * (this.#score + 1);
  }
}

/** The current probe. There is at most one. */
export interface Probe {
  readonly seqNo: number;
  /** The probed member, as it was at the start of the probe. If the probe fails, the suspicion contains the incarnation of this record. */
  readonly target: Member;
  readonly startedAt: number;
  readonly deadline: number;
  stage: 'direct' | 'indirect';
  /**
   * True if the datagram of the probe could not be sent. This node may be the cause. So its health score does not improve, even if the
   * member replies to an indirect probe.
   */
  sendFailed: boolean;
  expectedNacks: number;
  nacks: number;
  streamAnswered: boolean;
  /** True if this process was paused during the probe. A missing ack then does not mean that the member has failed. */
  tainted: boolean;
}

/** A probe that this node performs for another node. */
interface Relay {
  readonly replyTo: Address;
  readonly theirSeqNo: number;
  readonly nackWanted: boolean;
}

/** A ping that the application requested. */
interface ApiPing {
  readonly id: number;
  readonly startedAt: number;
}

/**
 * The complete state of a node. `step` owns it and changes it in place, because copying a table of 5,000 members for every packet would be
 * too expensive.
 */
export interface Node {
  readonly config: Config;
  readonly hooks: Hooks;
  readonly allowed: readonly Cidr[];
  readonly table: MemberTable;
  readonly queue: BroadcastQueue;
  readonly awareness: Awareness;
  readonly timers: Timers;
  readonly evidence: Evidence;
  readonly suspicions: Map<string, Suspicion>;
  /**
   * The time of the earliest timer for each suspect, by name. One timer for each suspect is enough: if it fires before the suspicion ends,
   * it is set again.
   */
  readonly suspicionTimers: Map<string, number>;
  readonly relays: Map<number, Relay>;
  readonly pings: Map<number, ApiPing>;
  /**
   * Time at which gossip paused because there were no messages, or undefined while gossip runs. After the pause, gossip runs at the same
   * times as if it had not paused.
   */
  gossipRestsSince: number | undefined;
  /** Tokens of the broadcasts that ended in this step. The effect `broadcastDone` reports them. */
  readonly doneTokens: number[];
  self: Omit<Member, 'incarnation' | 'state' | 'stateChange'>;
  incarnation: number;
  seqNo: number;
  probe: Probe | undefined;
  probeIndex: number;
  /** True if the next probe became due while a probe was still running. The next probe then starts as soon as the running one ends. */
  tickPending: boolean;
  leaving: boolean;
}

/** The context of one step: the node, the time, the random numbers and the collected effects. */
export interface StepContext {
  readonly node: Node;
  readonly now: number;
  readonly rng: Rng;
  readonly effects: Effect[];
}

/** Creates a node that has not started. The configuration must be valid (see `findConfigProblems`). */
export function createNode(config: Config, hooks: Hooks = {}): Node {
  const table = new MemberTable();
  return {
    config,
    hooks,
    allowed: config.cidrsAllowed.map(parseCidr).filter((cidr) => cidr !== undefined),
    table,
    queue: new BroadcastQueue(() => getRetransmitLimit(config.retransmitMult, table.size)),
    awareness: new Awareness(config.awarenessMaxMultiplier),
    timers: new Timers(),
    evidence: new Evidence(),
    suspicions: new Map(),
    suspicionTimers: new Map(),
    relays: new Map(),
    pings: new Map(),
    gossipRestsSince: undefined,
    doneTokens: [],
    self: { name: config.name, addr: noBytes, port: 0, meta: noBytes, vsn: encodeVersions(config) },
    incarnation: 0,
    seqNo: 0,
    probe: undefined,
    probeIndex: 0,
    tickPending: false,
    leaving: false,
  };
}

/** Returns the next sequence number (32 bits, wraps around). */
export function incrementSeqNo(node: Node): number {
  node.seqNo = (node.seqNo + 1) >>> 0;
  return node.seqNo;
}

/** Returns the next incarnation of this node. */
export function incrementIncarnation(node: Node): number {
  node.incarnation = (node.incarnation + 1) >>> 0;
  return node.incarnation;
}

/** Adds an event for the log and the metrics. */
export function note(context: StepContext, code: Extract<Effect, { kind: 'note' }>['code'], detail: string): void {
  context.effects.push({ kind: 'note', code, detail });
}
