import {
  type Address,
  type Effect,
  type Node,
  type NodeEvent,
  type PushPull,
  clusterConfig,
  createNode,
  decodeMessage,
  sortMessages,
  createPushPull,
  getNextWake,
  step,
} from '@das/memberlist';
import type { NodeId } from '@das/kernel';
import type { Environment } from './environment.js';
import type { Machine, Process } from './machine.js';

/** Returns the membership service of a node, if it runs. */
export type FindMembers = (name: NodeId) => Members | undefined;

/** The gossip profile `cluster` with longer intervals, so that a run has fewer events. */
export const gossipConfig = {
  ...clusterConfig,
  probeIntervalMs: 1_000,
  probeTimeoutMs: 300,
  // A probe waits `probeTimeoutMs` for the direct reply, and then as long for the indirect replies. The probe period must be longer than
  // both times together.
  probePeriodMs: 750,
  gossipIntervalMs: 200,
  suspicionMult: 2,
  suspicionMaxTimeoutMult: 2,
};
/** Delays of the first announcements after the start (ms), as in the real membership service. */
const presenceSoonMs = [2_000, 5_000];
/** Interval of all later announcements (ms), as in the real membership service. */
const presenceEveryMs = 10_000;
const joinSpreadMs = 100;
/** Time to spread the leave message before the process exits (ms). */
export const goodbyeMs = 600;

const port = 7_946;
const toAddress = ({ no }: Machine): Address => ({ addr: Uint8Array.of(10, 0, no >> 8, (no & 0xff) + 1), port });

/** The membership of one machine. It uses the real gossip core over simulated links and finds other nodes through the bus. */
export class Members {
  readonly node: Node;
  #armedFor: number | undefined;

  constructor(
    private readonly cluster: Environment,
    readonly process: Process,
    private readonly findPeer: FindMembers,
  ) {
    this.node = createNode({ ...gossipConfig, name: process.name });
  }

  start(): void {
    this.#run({ kind: 'start', address: toAddress(this.process.machine), meta: new Uint8Array(0) });
    this.#announce();
    for (const afterMs of presenceSoonMs) this.process.runAfter(afterMs, () => this.#announce());
    this.process.runEvery(presenceEveryMs, () => this.#announce());
  }

  leave(): void {
    this.#run({ kind: 'leave', token: 1 });
  }

  /** Names of the current members, sorted. */
  get present(): string[] {
    const members = this.node.table.all.filter(({ state }) => state === 'alive' || state === 'suspect');
    return members.map(({ name }) => name).sort();
  }

  /** Handles the announcement of another machine. Joins its node unless the node is known as `alive` or `suspect`. */
  handlePresence(other: Machine): void {
    const state = this.node.table.get(other.name)?.state;
    if (other === this.process.machine || (state !== undefined && state !== 'dead' && state !== 'left')) return;
    this.process.runAfter(this.cluster.rng() * joinSpreadMs, () => this.#pushPull(toAddress(other), true));
  }

  #announce(): void {
    const { cluster, process } = this;
    cluster.bus.tell(process.name, cluster.machines.values(), (machine) =>
      this.findPeer(machine.name)?.handlePresence(process.machine),
    );
  }

  #run(event: NodeEvent): void {
    for (const effect of step(this.node, event, this.process.readClock(), this.cluster.rng)) this.#perform(effect);
    this.#arm();
  }

  #arm(): void {
    const at = getNextWake(this.node);
    if (at === undefined || at === this.#armedFor) return;
    this.#armedFor = at;
    this.process.runAfter(at - this.process.readClock(), () => this.#wake(at));
  }

  /**
   * Handles a timer of the gossip core. A late timer means that the process was suspended. The messages that arrived during the suspension
   * are then processed before the timer.
   */
  #wake(planned: number): void {
    if (this.#armedFor !== planned) return;
    this.#armedFor = undefined;
    const lateMs = this.process.readClock() - planned;
    if (lateMs <= gossipConfig.probeTimeoutMs / 2) return this.#run({ kind: 'wake' });
    this.#run({ kind: 'paused', lateMs });
    this.process.runAfter(1, () => this.#run({ kind: 'wake' }));
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'packet':
        return this.#sendPacket(effect.to, effect.messages);
      case 'streamPing':
        return this.#streamPing(effect.to, effect.seqNo);
      case 'pushPull':
        return this.#pushPull(effect.to, false);
      case 'member':
        return this.#notifyServices(effect);
      default:
        // The other effects are notes and reports to an application. The simulation ignores them.
        return;
    }
  }

  #notifyServices({ change, member: { name, state } }: Extract<Effect, { kind: 'member' }>): void {
    const kind = change === 'leave' ? (state === 'left' ? 'memberLeft' : 'memberDead') : 'memberAlive';
    this.cluster.notifyMemberChange(this.process.machine, kind, name as NodeId);
  }

  #sendPacket(to: Address, messages: readonly Uint8Array[]): void {
    const from = toAddress(this.process.machine);
    this.#carry(this.process.machine, this.#findMachine(to), (other) => {
      const received = messages.map((bytes) => decodeMessage(bytes)).flatMap((read) => (read.ok ? [read.value] : []));
      for (const message of sortMessages(received)) other.#run({ kind: 'message', from, message });
    });
  }

  #streamPing(to: Address, seqNo: number): void {
    this.#carry(this.process.machine, this.#findMachine(to), (other) =>
      other.#carry(other.process.machine, this.process.machine, (self) => {
        if (self === this) this.#run({ kind: 'streamPinged', seqNo, answered: true });
      }),
    );
  }

  #pushPull(to: Address, join: boolean): void {
    const request = createPushPull(this.node, join);
    this.#carry(this.process.machine, this.#findMachine(to), (other) => {
      const reply: PushPull = { ...createPushPull(other.node, join), join: false };
      other.#carry(other.process.machine, this.process.machine, (self) => {
        if (self === this) this.#run({ kind: 'pushPull', remote: reply });
      });
      other.#run({ kind: 'pushPull', remote: request });
    });
  }

  #carry(from: Machine, to: Machine | undefined, arrive: (members: Members) => void): void {
    const { gossip, time } = this.cluster;
    if (to === undefined) return;
    for (let copies = gossip.countCopies(from.name, to.name); copies > 0; copies -= 1) {
      time.callAfter(gossip.chooseDelay(), () => {
        const members = this.findPeer(to.name);
        members?.process.deliver(() => arrive(members));
      });
    }
  }

  #findMachine({ addr }: Address): Machine | undefined {
    const no = (((addr[2] ?? 0) << 8) | (addr[3] ?? 0)) - 1;
    for (const machine of this.cluster.machines.values()) if (machine.no === no) return machine;
    return undefined;
  }
}
