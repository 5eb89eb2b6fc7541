import { type NodeId, createRng } from '@das/kernel';
import type { ElectionEvent, ElectorState } from '@das/election';
import { InvariantChecker } from './invariant-checker.js';
import { Links } from './links.js';
import { Machines } from './machines.js';
import { Performer } from './performer.js';
import { type SimNode, takeInbox } from './sim-node.js';
import { SimStore } from './sim-store.js';
import { VirtualTime } from '@das/memberlist/testing';
import type { ClusterOptions } from './cluster-options.js';

/** Several nodes on virtual time, with a lossy bus and one store. The seed makes every run reproducible. */
export class SimCluster {
  readonly time = new VirtualTime();
  readonly checker: InvariantChecker;
  readonly transcript: string[] = [];
  readonly store: SimStore;
  readonly links: Links;
  readonly rng: () => number;
  readonly #machines: Machines;
  readonly #performer: Performer;
  readonly #nodes = new Map<string, SimNode>();

  constructor(readonly options: ClusterOptions) {
    this.rng = createRng(options.seed);
    const mutation = options.mutation ?? {};
    const label = `${options.strategy ?? 'bully'}, seed ${options.seed}`;
    this.checker = new InvariantChecker(
      label,
      this.time,
      options.voters ?? options.nodes,
      this.transcript,
      options.strategy === 'lease',
    );
    this.links = new Links(this.rng, options);
    const answer = ({ name, life }: { name: NodeId; life: number }, event: ElectionEvent): void =>
      this.deliver(name, life, event);
    this.store = new SimStore(this.time, this.links, this.checker, mutation.noFence !== true, answer);
    this.#machines = new Machines(options, this.rng);
    this.#performer = new Performer(this, mutation);
    for (const name of options.nodes) this.#nodes.set(name, this.#machines.createFirst(name));
  }

  /* ── actions of a test ────────────────────────────────────────────────────────────────────────── */

  say(text: string): void {
    if (this.options.trace === false) return;
    this.transcript.push(`${String(Math.round(this.time.now)).padStart(6)} ${text}`);
  }
  startAll(): void {
    for (const name of this.#nodes.keys()) this.start(name);
  }
  start(name: string): void {
    const old = this.getNode(name);
    if (old.up) return;
    const node = this.#machines.createNext(old);
    node.up = true;
    this.#nodes.set(name, node);
    this.say(`${name}: starts`);
    this.feed(node, { kind: 'started' });
    for (const other of this.#nodes.values()) {
      if (other.up) this.feed(node, { kind: 'memberAlive', node: other.name });
      if (other.up && other !== node) this.#deliverNow(other, { kind: 'memberAlive', node: node.name });
    }
    this.store.read(this.toAsker(node));
    this.#sendSplitterHeartbeat(node, node.life);
  }
  /** Simulates SIGKILL. The node sends nothing, and membership notices it later. */
  crash(name: string): void {
    const node = this.getNode(name);
    if (!node.up) return;
    this.say(`${name}: is killed`);
    node.up = false;
    node.disk.crash();
    const { life } = node;
    this.time.callAfter(this.options.deadMs ?? 5_000, () => {
      if (this.getNode(name).life === life) this.#notifyOthers(name, { kind: 'memberDead', node: node.name });
    });
  }
  stop(name: string): void {
    const node = this.getNode(name);
    if (!node.up || node.paused) return;
    this.say(`${name}: is stopped`);
    this.feed(node, { kind: 'stop' });
    node.up = false;
    node.disk.crash();
    this.#notifyOthers(name, { kind: 'memberLeft', node: node.name });
  }
  /** Replaces the disk of a stopped node by an empty or an unreadable one. */
  loseDisk(name: string): void {
    this.say(`${name}: loses its disk`);
    this.getNode(name).disk.lose();
    this.checker.ballots.recordDiskLoss(this.getNode(name).name);
  }
  pause(name: string): void {
    this.say(`${name}: is paused`);
    this.getNode(name).paused = true;
  }
  resume(name: string): void {
    const node = this.getNode(name);
    if (!node.paused) return;
    this.say(`${name}: wakes`);
    node.paused = false;
    for (const { event, life } of takeInbox(node)) this.deliver(node.name, life, event);
  }
  healAll(): void {
    this.links.heal();
    this.store.away = false;
    for (const name of this.#nodes.keys()) this.resume(name);
  }
  silenceSplitter(name: string): void {
    this.say(`${name}: its job-splitter falls silent`);
    this.getNode(name).splitter.up = false;
  }
  restartSplitter(name: string): void {
    const { splitter } = this.getNode(name);
    splitter.up = true;
    splitter.epoch += 1;
    this.say(`${name}: its job-splitter is a new instance`);
    this.deliverHint(name, { kind: 'splitterHeartbeat', epoch: `epoch-${splitter.epoch}` });
  }
  deliverHint(name: string, event: ElectionEvent): void {
    const node = this.getNode(name);
    this.deliver(node.name, node.life, event);
  }

  /* ── observations of a test ───────────────────────────────────────────────────────────────────── */

  get names(): readonly string[] {
    return [...this.#nodes.keys()];
  }
  getNode(name: string): SimNode {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new RangeError(`no node ${name}`);
    return node;
  }
  isUp(name: string): boolean {
    const node = this.getNode(name);
    return node.up && !node.paused;
  }
  getState<S extends ElectorState = ElectorState>(name: string): S {
    return this.getNode(name).state as S;
  }
  /** Returns the leader that each running node reports. */
  listReportedLeaders(): (string | undefined)[] {
    const { strategy } = this.#machines;
    const up = [...this.#nodes.values()].filter((node) => node.up && !node.paused);
    return up.map((node) => strategy.findLeader(node.state, node.clock.toMono(this.time.now)).leader);
  }
  /** Returns the nodes that consider themselves the leader and would write now. */
  listActingLeaders(): string[] {
    const { strategy } = this.#machines;
    const isLeading = ({ up, paused, state, clock }: SimNode): boolean =>
      up && !paused && clock.toMono(this.time.now) < strategy.getTrustedUntil(state);
    return [...this.#nodes.values()].filter(isLeading).map((node) => node.name);
  }

  /* ── internals ────────────────────────────────────────────────────────────────────────────────── */

  toAsker(node: SimNode): { name: NodeId; life: number; readClock: () => number } {
    return { name: node.name, life: node.life, readClock: () => node.clock.toMono(this.time.now) };
  }

  deliver(name: NodeId, life: number, event: ElectionEvent): void {
    const node = this.getNode(name);
    if (node.up && node.life === life) this.#deliverNow(node, event);
  }

  feed(node: SimNode, event: ElectionEvent): void {
    const before = node.state;
    const { state, effects } = this.#machines.strategy.step(before, event, node.clock.toMono(this.time.now), this.rng);
    node.state = state;
    const others = [...this.#nodes.values()].filter((other) => other !== node && other.up);
    this.checker.checkStep(node, before, state, others);
    for (const effect of effects) this.#performer.perform(node, effect);
  }

  #deliverNow(node: SimNode, event: ElectionEvent): void {
    if (node.paused) node.inbox.push({ event, life: node.life });
    else this.feed(node, event);
  }

  #notifyOthers(name: string, event: ElectionEvent): void {
    for (const other of this.#nodes.values()) if (other.name !== name && other.up) this.#deliverNow(other, event);
  }

  #sendSplitterHeartbeat(node: SimNode, life: number): void {
    if (node.life !== life || !node.up) return;
    // The job-splitter sends heartbeats even while the election process is suspended. The heartbeats then wait in the queue of the election
    // process.
    if (node.splitter.up)
      this.deliver(node.name, life, { kind: 'splitterHeartbeat', epoch: `epoch-${node.splitter.epoch}` });
    const { splitterHeartbeatMs } = this.#machines.timings;
    this.time.callAfter(splitterHeartbeatMs, () => this.#sendSplitterHeartbeat(node, life));
  }
}
