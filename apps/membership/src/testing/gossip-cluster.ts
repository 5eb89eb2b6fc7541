import { readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type Announcement,
  type BodyOf,
  type MemberReport,
  bootstrapGossip,
  gossipKeys,
  insertNode,
  listMembers,
  memberDead,
  memberJoined,
  memberLeft,
  memberPresence,
  memberSuspected,
  memberUpdated,
  membershipStats,
} from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import {
  type Address,
  Memberlist,
  type MemberlistOptions,
  type MemberlistPorts,
  NodeCipher,
  formatAddress,
  parseIp,
  createRng,
} from '@das/memberlist';
import { MemoryNetwork, VirtualClock, VirtualTime } from '@das/memberlist/testing';
import { TypedServiceBus } from '@das/messaging';
import { type MemoryBus, MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { type Logger, type RunningService, startService } from '@das/platform';
import { type FakeClock, flushPromises } from '@das/testing';
import type { KeyRing } from '../core/key-ring.js';
import { type GossipNetwork, type GossipBinding, PortInUseError } from '../gossip/gossip-network.js';
import { createMembershipService } from '../service.js';

const stepMs = 10;
const files = process.getBuiltinModule('node:fs/promises');
const { readFile } = files;
export const someKey = (seed: number): string => Buffer.alloc(32, seed).toString('base64');

/** Returns a node announcement whose subscriber gets the messages to all nodes. */
export const toAllNodes = <Body>(announcement: Announcement<Body>): Announcement<Body> => ({
  ...announcement,
  subject: insertNode(announcement.subject, '*'),
});

/** Runs membership services on an in-memory bus and network with virtual time. Each node has its own folder. */
export class GossipCluster implements GossipNetwork {
  readonly time = new VirtualTime();
  readonly network = new MemoryNetwork(this.time, createRng(7));
  readonly hub: MemoryHub;
  readonly bus: TypedServiceBus;
  readonly lines: string[] = [];
  /** The published events as text, such as `node-1: joined node-2`, in the order of publication. */
  readonly told: string[] = [];
  readonly seen: MemberReport[] = [];
  readonly presences: BodyOf<typeof memberPresence>[] = [];
  /** IP addresses by host name. */
  readonly hosts = new Map<string, string>();
  /** The names that gossip has looked up. */
  readonly lookups: string[] = [];
  readonly #running = new Map<NodeId, { readonly service: RunningService; readonly bus: MemoryBus }>();
  readonly #replaced: RunningService[] = [];
  readonly #others: Memberlist[] = [];
  readonly #vanished = new Set<string>();
  #folder = '';
  #nextPort = 40_000;
  #ids = 0;

  constructor(readonly clock: FakeClock) {
    this.hub = new MemoryHub(clock);
    const identity = { node: parseNodeId('observer'), service: 'test' };
    this.bus = new TypedServiceBus(this.hub.connect(), identity, clock, () => `id-${(this.#ids += 1)}`);
    this.network.faults = { isBlocked: (from, to) => this.isCut(from) !== this.isCut(to) };
  }

  resolveAddress = (bind: string): Promise<string> => Promise.resolve(this.hosts.get(bind) ?? bind);

  async open({ port }: GossipBinding): Promise<MemberlistPorts> {
    const address = {
      addr: parseIp('127.0.0.1') ?? new Uint8Array(4),
      port: port === 0 ? (this.#nextPort += 1) : port,
    };
    return this.#portsAt(address);
  }

  async begin(): Promise<this> {
    // Node.js lists no resource for this function, so `pass` could not stop the clocks for it.
    Object.assign(files, {
      readFile: (...args: Parameters<typeof readFileSync>) => Promise.try(readFileSync, ...args),
    });
    this.#folder = await mkdtemp(join(tmpdir(), 'das-gossip-'));
    const kinds = {
      joined: memberJoined,
      suspected: memberSuspected,
      dead: memberDead,
      left: memberLeft,
      updated: memberUpdated,
    };
    for (const [kind, announcement] of Object.entries(kinds)) {
      await this.bus.subscribe(toAllNodes(announcement), (seen) => {
        this.told.push(`${seen.reportedBy}: ${kind} ${seen.member.node}`);
        this.seen.push(seen);
      });
    }
    await this.bus.subscribe(memberPresence, (presence) => this.presences.push(presence));
    return this;
  }

  async end(): Promise<void> {
    for (const node of [...this.#running.keys()]) await this.stop(node);
    for (const service of this.#replaced) await this.during(service.close());
    await Promise.all(this.#others.map((other) => other.shutdown()));
    await this.bus.close();
    Object.assign(files, { readFile });
    await rm(this.#folder, { recursive: true, force: true });
  }

  /** Starts the service of a node. Resolves when the service is running. Virtual time advances until then. */
  async start(node: NodeId, env: Record<string, string> = {}): Promise<RunningService> {
    const before = this.#running.get(node);
    if (before !== undefined) this.#replaced.push(before.service);
    const bus = this.hub.connect();
    const transport = { bus, events: new MemoryEventLog() };
    const write = (_fields: unknown, message: string): void => void this.lines.push(`${node}: ${message}`);
    const log: Logger = { debug: () => undefined, info: write, warn: write, error: write };
    const own = { DAS_NODE: node, DAS_HOME: this.home(node), DAS_NATS_TOKEN: 'a-token-of-the-cluster', ...env };
    const started = await this.during(
      startService(createMembershipService(this), own, { transport, clock: this.clock, log }),
    );
    this.#running.set(node, { service: started, bus });
    return started;
  }

  async stop(node: NodeId): Promise<void> {
    const running = this.#running.get(node);
    this.#running.delete(node);
    if (running !== undefined) await this.during(running.service.close());
  }

  /** Simulates a SIGKILL: the node stops sending on the network and on the bus. */
  async crash(node: NodeId): Promise<void> {
    await this.cut(node);
    await this.disconnect(node);
  }

  /** Closes the connection of the node to the bus. Its gossip continues. */
  async disconnect(node: NodeId): Promise<void> {
    await this.#running.get(node)?.bus.close();
  }

  /** Starts a foreign member on the same network. */
  foreign(options: MemberlistOptions, meta: Uint8Array): Memberlist {
    const address = { addr: parseIp('127.0.0.1') ?? new Uint8Array(4), port: (this.#nextPort += 1) };
    const other = new Memberlist(options, this.#portsAt(address), { nodeMeta: () => meta });
    this.#others.push(other);
    return other;
  }

  home(node: string): string {
    return join(this.#folder, node);
  }
  /** Writes the keyring file of a node. Call this before the node starts. */
  async writeKeyring(node: NodeId, ring: KeyRing): Promise<void> {
    const folder = join(this.home(node), 'gossip');
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, `${node}.keyring`), JSON.stringify(ring), { mode: 0o600 });
  }
  file(name: string): string {
    return join(this.#folder, name);
  }
  async keyring(name: string, keys: readonly string[]): Promise<string> {
    await writeFile(this.file(name), JSON.stringify({ revision: 0, keys }), { mode: 0o600 });
    return this.file(name);
  }

  /** Separates the given nodes from all other nodes on the network, but not on the bus. Without arguments, removes the partition. */
  async cut(...nodes: NodeId[]): Promise<void> {
    const addresses = await Promise.all(nodes.map(async (node) => (await this.stats(node)).address));
    this.#vanished.clear();
    for (const address of addresses) this.#vanished.add(address);
  }
  private isCut(address: Address): boolean {
    return this.#vanished.has(formatAddress(address));
  }

  /**
   * Advances the clocks of the network and of the services in small steps, so that promises can resolve between the steps. While a service
   * accesses files, the clocks stop. File access takes real time, and virtual timeouts could otherwise expire before it ends.
   */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.time.advance(stepMs);
      await this.clock.advanceAsync(stepMs);
      while (process.getActiveResourcesInfo().some((name) => /^(FSReq|FileHandle|CloseReq)/.test(name)))
        await flushPromises();
    }
  }
  async until(holds: () => boolean | Promise<boolean>, withinMs: number): Promise<number> {
    for (let passed = 0; passed <= withinMs; passed += stepMs) {
      if (await holds()) return passed;
      await this.pass(stepMs);
    }
    throw new Error(`not within ${withinMs} ms`);
  }
  /** Advances virtual time until `work` is done. */
  async during<T>(work: Promise<T>): Promise<T> {
    let open = true;
    void work.then(
      () => (open = false),
      () => (open = false),
    );
    while (open) await this.pass(stepMs);
    return work;
  }

  list = async (node: NodeId) => (await this.bus.request(listMembers, {}, { node })).body.members;
  stats = async (node: NodeId) => (await this.bus.request(membershipStats, {}, { node })).body;
  keys = async (node: NodeId, action: 'list' | 'install' | 'use' | 'remove', key?: string) =>
    // This request writes a file, which takes real time. Virtual time does not advance meanwhile, so the request cannot time out.
    (await this.bus.request(gossipKeys, key === undefined ? { action } : { action, key }, { node })).body;
  bootstrap = async () => (await this.bus.request(bootstrapGossip, { node: this.bus.node })).body;

  /** Returns the state of each member by name, as a node sees it. */
  async states(node: NodeId): Promise<Record<string, string>> {
    return Object.fromEntries((await this.list(node)).map((member) => [member.node, member.state]));
  }
  listEvents(node: NodeId): string[] {
    return this.told
      .filter((line) => line.startsWith(`${node}: `) && !line.includes('updated'))
      .map((line) => line.slice(node.length + 2));
  }

  #portsAt(address: Address): MemberlistPorts {
    const clock = new VirtualClock(this.time);
    const resolve = (host: string) => (
      this.lookups.push(host),
      Promise.reject(new Error(`getaddrinfo ENOTFOUND ${host}`))
    );
    try {
      const transport = this.network.bind(address, clock);
      return { transport, clock, cipher: new NodeCipher(), resolver: { resolve }, rng: createRng(address.port) };
    } catch (error) {
      throw new PortInUseError(`the gossip port ${address.port} on 127.0.0.1 is in use`, { cause: error });
    }
  }
}
