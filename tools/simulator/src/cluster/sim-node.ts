import type { NodeId, Rng } from '@das/kernel';
import { stopGraceMs } from '@das/contracts';
import { membersPollMs } from '@das/election';
import { SimClock } from '../election/sim-clock.js';
import { SimDisk } from '../election/sim-disk.js';
import type { Environment } from './environment.js';
import { Election } from './elections.js';
import { Executor } from './executor.js';
import { Machine } from './machine.js';
import { type FindMembers, Members, goodbyeMs } from './members.js';
import { Splitter } from './splitter.js';

/** Maximum delay until a node notices that its connection to the bus is lost or restored (ms). */
const noticeMs = 200;

/** One node: a machine with its disk and its current services. */
export class SimNode {
  readonly machine: Machine;
  /**
   * Data that survives restarts: the votes, the highest term that the executor accepted, and the started attempts of commands that run
   * once.
   */
  readonly disk: { readonly votes: SimDisk; highestTerm: number; readonly startMarkers: Set<string> };
  members: Members | undefined;
  election: Election | undefined;
  splitter: Splitter | undefined;
  executor: Executor | undefined;
  stopping = false;
  #processCount = 0;

  constructor(
    private readonly cluster: Environment,
    readonly name: NodeId,
    no: number,
    rng: Rng,
    private readonly findPeer: FindMembers,
  ) {
    const clock = new SimClock(1 + (rng() * 2 - 1) * 0.05, Math.floor(rng() * 1e6));
    this.machine = new Machine(name, no, clock, cluster.time, rng);
    this.disk = { votes: new SimDisk(rng), highestTerm: 0, startMarkers: new Set() };
  }

  get runs(): boolean {
    return this.machine.up && !this.machine.paused;
  }

  start(): void {
    if (this.machine.up) return;
    const { cluster, machine } = this;
    cluster.say(() => `${this.name}: starts`);
    this.stopping = false;
    machine.start();
    if (cluster.options.large === undefined) this.members = new Members(cluster, machine.spawn(), this.findPeer);
    if (cluster.controlNames.includes(this.name)) {
      this.#startElection();
      this.startSplitter();
    }
    this.startExecutor();
    this.members?.start();
  }

  #startElection(): void {
    const { cluster, machine } = this;
    const process = machine.spawn();
    this.#processCount += 1;
    const instance = `${this.name}/${this.#processCount}`;
    const election = new Election(cluster, process, cluster.strategy, this.disk.votes, instance);
    this.election = election;
    election.start();
    process.runEvery(membersPollMs, () => this.readMembers());
    this.readMembers();
  }

  /** Passes the live members to the election, as its poll does. */
  readMembers(): void {
    const { cluster } = this;
    for (const name of this.members?.present ?? cluster.controlNames.filter((node) => cluster.getNode(node).machine.up))
      this.election?.handle({ kind: 'memberAlive', node: name as NodeId });
  }

  /** Replaces the job-splitter with a new process. Replies to the old process do not reach the new one. */
  startSplitter(): void {
    if (!this.machine.up) return;
    if (this.splitter !== undefined) this.machine.end(this.splitter.process);
    this.#processCount += 1;
    this.splitter = new Splitter(this.cluster, this.machine.spawn(), `${this.name}/${this.#processCount}`);
    this.splitter.start();
  }

  startExecutor(): void {
    if (!this.machine.up) return;
    const { cluster, machine } = this;
    if (this.executor !== undefined) machine.end(this.executor.process);
    this.#processCount += 1;
    const savedTerm = cluster.options.mutation.replaceKeptTerm?.(this.disk.highestTerm) ?? this.disk.highestTerm;
    this.executor = new Executor(cluster, machine.spawn(), savedTerm, `${this.name}/${this.#processCount}`);
    this.executor.start();
  }

  /** Simulates SIGKILL or a power failure. */
  crash(): void {
    if (!this.machine.up) return;
    this.cluster.say(() => `${this.name}: is killed`);
    this.machine.kill();
    this.disk.votes.crash();
    this.members = this.election = this.splitter = this.executor = undefined;
  }

  /** Simulates SIGTERM. The node returns its queued attempts, leaves the cluster and exits. It starts again after `downMs`. */
  stop(downMs: number): void {
    if (!this.runs || this.stopping) return;
    this.cluster.say(() => `${this.name}: is stopped`);
    this.stopping = true;
    this.election?.handle({ kind: 'stop' });
    this.splitter?.stop();
    this.executor?.drain();
    this.executor?.process.runAfter(stopGraceMs, () => {
      this.members?.leave();
      this.members?.process.runAfter(goodbyeMs, () => {
        this.crash();
        this.cluster.time.callAfter(downMs, () => this.start());
      });
    });
  }

  pause(): void {
    if (!this.runs) return;
    this.cluster.say(() => `${this.name}: is suspended`);
    this.machine.pause();
  }
  resume(): void {
    if (!this.machine.paused) return;
    this.cluster.say(() => `${this.name}: resumes`);
    this.machine.resume();
  }

  /** Disconnects the node from the bus, or connects it again. The services notice the change a little later. */
  connect(up: boolean): void {
    if (this.machine.onBus === up) return;
    this.cluster.say(() => `${this.name}: ${up ? 'reconnects to the bus' : 'loses its connection to the bus'}`);
    this.machine.onBus = up;
    this.noticeBus();
  }

  noticeBus(): void {
    const { machine, cluster } = this;
    if (machine.onBus && !cluster.bus.away) machine.connectedSinceMs = cluster.time.now;
    cluster.time.callAfter(cluster.rng() * noticeMs, () =>
      machine.receive(() => {
        const up = machine.onBus && !cluster.bus.away;
        this.election?.handle({ kind: up ? 'connected' : 'disconnected' });
        if (up) this.readMembers();
        this.splitter?.handle({ kind: 'connection', up });
      }),
    );
  }
}
