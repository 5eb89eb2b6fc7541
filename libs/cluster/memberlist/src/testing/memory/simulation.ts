import { formatIp } from '../../core/address.js';
import type { Cipher } from '../../core/codec/cipher.js';
import { Keyring } from '../../core/codec/keyring.js';
import type { Wire } from '../../core/codec/wire.js';
import { type Config, lanConfig } from '../../core/config.js';
import type { Hooks } from '../../core/hooks.js';
import { isPresent } from '../../core/member-table.js';
import { createRng } from '../../core/random.js';
import type { Address, Member, MemberState, Rng } from '../../core/types.js';
import { Engine } from '../../engine/engine.js';
import type { EngineNote } from '../../engine/listener.js';
import { MemoryNetwork, type MemoryTransport } from './memory-network.js';
import { VirtualClock, VirtualTime } from './virtual-clock.js';

const noCipher: Cipher = { seal: () => new Uint8Array(0), open: () => undefined, nonce: () => new Uint8Array(12) };

/** Creates a wire configuration without keys and label, and with the same compression as HashiCorp memberlist. */
function createPlainWire(): Wire {
  return {
    label: new Uint8Array(0),
    skipInboundLabelCheck: false,
    cipher: noCipher,
    keyring: new Keyring(),
    verifyIncoming: true,
    verifyOutgoing: true,
    encryptionVersion: 1,
    compression: true,
  };
}

/** Options of a simulated node. The defaults are those for a local network. */
export interface SimulatedNodeOptions {
  readonly config?: Partial<Config>;
  readonly hooks?: Omit<Hooks, 'wireOverhead'>;
  readonly wire?: Partial<Wire>;
  readonly meta?: Uint8Array;
  /** Address of the node (default: 10.0.0.1, 10.0.0.2 …). */
  readonly address?: Address;
}

const loggedCodes = new Set<string>(['refuted', 'udpBroken', 'paused', 'mergeRefused', 'probeFailed']);

/** One node of a {@link Simulation}. */
export class SimulatedNode {
  readonly engine: Engine;
  readonly clock: VirtualClock;
  readonly transport: MemoryTransport;
  readonly messages: Uint8Array[] = [];
  readonly remoteStates: Uint8Array[] = [];
  readonly notes: EngineNote[] = [];
  readonly conflicts: Member[] = [];
  readonly probed: { readonly name: string; readonly rttMs: number; readonly payload: Uint8Array }[] = [];

  constructor(
    private readonly simulation: Simulation,
    readonly name: string,
    readonly address: Address,
    options: SimulatedNodeOptions,
  ) {
    const { time, network } = simulation;
    this.clock = new VirtualClock(time);
    this.transport = network.bind(address, this.clock);
    this.engine = new Engine({
      config: { ...lanConfig, name, ...options.config },
      hooks: options.hooks ?? {},
      wire: { ...createPlainWire(), ...options.wire },
      transport: this.transport,
      clock: this.clock,
      rng: createRng(simulation.createSeed()),
      listener: {
        onMemberChange: (change, member) =>
          simulation.log(`${name}: ${member.name} ${change}${describeChange(change, member)}`),
        onConflict: (_, other) => void this.conflicts.push(other),
        onUserMessage: (payload) => void this.messages.push(payload),
        onRemoteState: (payload) => void this.remoteStates.push(payload),
        onProbed: (member, rttMs, payload) => void this.probed.push({ name: member.name, rttMs, payload }),
        note: (note) => this.#note(note),
      },
    });
    this.engine.start(options.meta ?? new Uint8Array(0));
  }

  /** Returns the state of a member as this node sees it, or undefined if this node does not know the member. */
  getState(name: string): MemberState | undefined {
    return this.engine.node.table.get(name)?.state;
  }

  /** Names of the present members, sorted. */
  get present(): string[] {
    return this.engine.node.table.all
      .filter(isPresent)
      .map(({ name }) => name)
      .sort();
  }

  findNotes(code: EngineNote['code']): EngineNote[] {
    return this.notes.filter((note) => note.code === code);
  }

  /** Performs a push/pull with another node, and advances the time until it ends. Returns the problem, or undefined. */
  join(other: SimulatedNode): string | undefined {
    let result: { readonly problem: string | undefined } | undefined;
    this.engine.pushPull(other.address, true, (problem) => (result = { problem }));
    this.simulation.time.advanceUntil(() => result !== undefined, 20_000, 1);
    return result === undefined ? 'never ended' : result.problem;
  }

  /** Stops the node like SIGKILL. */
  kill(): void {
    this.simulation.log(`${this.name} is killed`);
    this.engine.close();
    void this.transport.close();
  }

  #note(note: EngineNote): void {
    this.notes.push(note);
    if (note.code === 'internal') throw new Error(note.detail);
    if (loggedCodes.has(note.code)) this.simulation.log(`${this.name}: ${note.code}, ${note.detail}`);
  }
}

function describeChange(change: string, { state, incarnation }: Member): string {
  return change === 'leave' ? ` (${state}, incarnation ${incarnation})` : ` (incarnation ${incarnation})`;
}

/** A complete cluster in one process, on virtual time and with one seed. */
export class Simulation {
  readonly time = new VirtualTime();
  readonly network: MemoryNetwork;
  readonly nodes: SimulatedNode[] = [];
  readonly #rng: Rng;
  readonly #lines: string[] = [];

  constructor(seed: number) {
    this.#rng = createRng(seed);
    this.network = new MemoryNetwork(this.time, createRng(this.createSeed()));
  }

  /** Returns a seed for a separate random number generator. */
  createSeed(): number {
    return Math.floor(this.#rng() * 0x1_0000_0000);
  }

  /** Starts a new node, which is alone in its cluster. */
  add(name: string, options: SimulatedNodeOptions = {}): SimulatedNode {
    const number = this.nodes.length + 1;
    const address = options.address ?? { addr: Uint8Array.of(10, 0, number >> 8, number & 0xff), port: 7946 };
    const node = new SimulatedNode(this, name, address, options);
    this.nodes.push(node);
    return node;
  }

  /** Starts nodes with these names in one cluster. All of them know each other. */
  startCluster(names: readonly string[], options: SimulatedNodeOptions = {}): SimulatedNode[] {
    const nodes = names.map((name) => this.add(name, options));
    const [first, ...others] = nodes;
    for (const node of others) if (first !== undefined) node.join(first);
    const isComplete = (): boolean => nodes.every((node) => node.present.length === names.length);
    if (!this.time.advanceUntil(isComplete, 60_000)) throw new Error('the cluster did not become complete');
    return nodes;
  }

  /** Separates these nodes from all others. */
  partition(nodes: readonly SimulatedNode[]): void {
    const inside = new Set(nodes.map(({ address }) => formatIp(address.addr)));
    const isInside = (address: Address): boolean => inside.has(formatIp(address.addr));
    this.log(`${nodes.map(({ name }) => name).join(', ')} cut off`);
    this.network.faults = { ...this.network.faults, isBlocked: (from, to) => isInside(from) !== isInside(to) };
  }

  /** Removes all partitions. */
  heal(): void {
    this.log('healed');
    this.network.faults = { ...this.network.faults, isBlocked: () => false };
  }

  /** Adds a line to the transcript, with the time in seconds. */
  log(line: string): void {
    this.#lines.push(`${(this.time.now / 1000).toFixed(3).padStart(9)}  ${line}`);
  }

  /** The transcript of all events. */
  get transcript(): string {
    return `${this.#lines.join('\n')}\n`;
  }
}
