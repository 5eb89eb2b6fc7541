import {
  type Address,
  type Config,
  type Effect,
  type Member,
  type MemberChange,
  type PushPull,
  type Rng,
  VirtualClock,
  VirtualTime,
  createNode,
  createPushPull,
  createRng,
  lanConfig,
} from '@das/memberlist';
import {
  MemberTable,
  createPlainWire,
  encodeStream,
  encodeVersions,
  getPushPullScale,
  shuffle,
} from '@das/memberlist/internal';
import { FleetMember, type FleetOwner } from './fleet-member.js';
import { FleetNetwork } from './fleet-network.js';
import { SharedIndex } from './shared-index.js';
import { getBytes } from './shared-messages.js';

/** Options of a fleet. */
export interface FleetOptions {
  readonly members: number;
  readonly seed: number;
  readonly config?: Partial<Config>;
  /** Whether a member detects that its own process was paused (default: true). HashiCorp memberlist does not do this. */
  readonly pauseRule?: boolean;
}

/** A change of a member as another member sees it. */
export interface Observation {
  readonly at: number;
  readonly observer: FleetMember;
  readonly change: MemberChange;
  readonly subject: Member;
}

const port = 7946;
/** Approximate size of a stream ping and its ack (bytes). An estimate is enough, because there are only a few of them. */
const streamPingBytes = 60;

/**
 * A cluster with thousands of members on virtual time. All members know each other from the start, and run the real core. Their tables
 * share the records and names, which are never changed in place. So 5,000 members with 25 million table entries need only half a gigabyte.
 */
export class Fleet implements FleetOwner {
  readonly time = new VirtualTime();
  readonly network: FleetNetwork;
  readonly members: readonly FleetMember[];
  readonly rng: Rng;
  /** Called for every change that a member sees. */
  observe: (observation: Observation) => void = () => undefined;
  #pushPullBytes: number | undefined;

  constructor(options: FleetOptions) {
    this.rng = createRng(options.seed);
    this.network = new FleetNetwork(this.time, createRng(this.#seed()));
    const base = { ...lanConfig, ...options.config };
    const names = Array.from({ length: options.members }, (_, i) => `node-${i + 1}`);
    const ids = new Map(names.map((name, i) => [name, i]));
    const records = names.map((name, i) => createRecord(name, i, base));
    this.members = names.map((name, i) => {
      // Each member has its own probe order. The table keeps a copy of the list, so the same list can be shuffled again for the next
      // member.
      shuffle(records, this.rng);
      const table = new MemberTable(records, new SharedIndex(ids));
      const node = createNode({ ...base, name }, { encode: getBytes }, table);
      const rng = createRng(this.#seed());
      return new FleetMember(node, createAddress(i), new VirtualClock(this.time), rng, this, options.pauseRule ?? true);
    });
  }

  /** Returns a random member that is running and not slow. */
  pick(): FleetMember {
    const healthy = this.members.filter((member) => !member.killed && !member.slow);
    const picked = healthy[Math.floor(this.rng() * healthy.length)];
    if (picked === undefined) throw new RangeError('no healthy member is left');
    return picked;
  }

  perform(member: FleetMember, effect: Effect): void {
    switch (effect.kind) {
      case 'packet':
        return this.network.sendDatagram(effect.messages, effect.crc, () =>
          this.#find(effect.to)?.receive(effect.messages, member.address),
        );
      case 'streamPing':
        return this.#streamPing(member, effect);
      case 'pushPull':
        return this.#pushPull(member, effect.to);
      case 'member':
        return this.observe({
          at: this.time.now,
          observer: member,
          change: effect.change,
          subject: effect.member,
        });
      default:
        // The other effects are notes and reports to an application. The simulation ignores them.
        return;
    }
  }

  /**
   * The current cost of push/pulls. `bytes` is the size of one exchange, in both directions together. `everyMs` is the time between two
   * push/pulls that the same member starts.
   */
  get pushPullCost(): { readonly bytes: number; readonly everyMs: number } {
    const [{ node }] = this.members as readonly [FleetMember];
    const bytes = 2 * this.#measureTable(createPushPull(node, false));
    return { bytes, everyMs: getPushPullScale(node.config.pushPullIntervalMs, node.table.size) };
  }

  #streamPing(member: FleetMember, { to, seqNo }: Extract<Effect, { kind: 'streamPing' }>): void {
    const ways = this.network.stream(streamPingBytes);
    if (ways === undefined) return;
    const reply = (): void =>
      this.#callAfter(ways.back, () => member.run({ kind: 'streamPinged', seqNo, answered: true }));
    this.#callAfter(ways.there, () => this.#find(to)?.streamPing(reply));
  }

  #pushPull(member: FleetMember, to: Address): void {
    const request = createPushPull(member.node, false);
    const ways = this.network.stream(2 * this.#measureTable(request));
    if (ways === undefined) return;
    this.#callAfter(ways.there, () =>
      this.#find(to)?.pushPull(request, (theirs) =>
        this.#callAfter(ways.back, () => member.pushPull({ ...theirs, join: false }, undefined)),
      ),
    );
  }

  /** Returns the size of a member table on a stream. All tables have about the same size, so only one is measured. */
  #measureTable(table: PushPull): number {
    this.#pushPullBytes ??= encodeStream(table, createPlainWire()).length;
    return this.#pushPullBytes;
  }

  #callAfter(ms: number, then: () => void): void {
    this.time.callAt(this.time.now + ms, then);
  }

  #find({ addr }: Address): FleetMember | undefined {
    return this.members[(((addr[1] ?? 0) << 16) | ((addr[2] ?? 0) << 8) | (addr[3] ?? 0)) - 1];
  }

  #seed(): number {
    return Math.floor(this.rng() * 0x1_0000_0000);
  }
}

function createAddress(index: number): Address {
  const number = index + 1;
  return { addr: Uint8Array.of(10, number >> 16, (number >> 8) & 0xff, number & 0xff), port };
}

function createRecord(name: string, index: number, config: Omit<Config, 'name'>): Member {
  const state = { meta: new Uint8Array(0), incarnation: 1, state: 'alive', stateChange: 0 } as const;
  return { name, ...createAddress(index), ...state, vsn: encodeVersions({ ...config, name }) };
}
