import type { Assignment, AttemptFinished, ExecutorHeartbeat, BodyOf, coordinator } from '@das/contracts';
import { type ElectionEvent, type ElectionStrategy, strategies, toCoordinatorMessage } from '@das/election';
import { step as executorStep } from '@das/executor-core';
import {
  type SchedulerEffect,
  type SchedulerEvent,
  onCoordinator,
  stepScheduler,
  toNodeLostEvent,
} from '@das/scheduler';
import { type JobId, type NodeId, type Rng, createRng, parseNodeId } from '@das/kernel';
import { Links } from '../election/links.js';
import { VirtualTime } from '@das/memberlist/testing';
import { Bus } from './bus.js';
import { InvariantChecker } from './invariant-checker.js';
import type { Machine, Process } from './machine.js';
import { shortenEffect } from './log-text.js';
import type { SimulationOptions } from './options.js';
import { Site } from './site/site.js';
import { SimStore } from './store.js';
import { Watch } from './watch.js';
import type { CoordinatorStep, ExecutorStep, SchedulerStep } from './mutation.js';
import { type JobPlan, isOnce } from '../workload.js';
import type { NodeServices } from './node-services.js';
import type { Act, StoreRequest, OperationName } from './operations.js';

/**
 * Faults of the network. `latencyMs` is the range of the one-way delay. The share `duplicates` of all messages arrives twice, and the share
 * `stragglers` takes ten times as long.
 */
const faultRate = { latencyMs: [1, 25], duplicates: 0.02, stragglers: 0.02 } as const;

/** In a large cluster: number of transactions after which all parts of a job are checked. */
const largePartsCheckEvery = 5_000;

/** The surroundings of the simulated services: time, the network, the store, the services of other nodes, and the checks of their actions. */
export abstract class Environment {
  readonly time = new VirtualTime();
  readonly rng: Rng;
  readonly bus: Bus;
  readonly gossip: Links;
  readonly store: SimStore;
  readonly checker: InvariantChecker;
  readonly watch: Watch;
  readonly site = new Site(this);
  readonly strategy: ElectionStrategy;
  readonly names: readonly NodeId[];
  readonly controlNames: readonly NodeId[];
  /** With `raft`: the nodes that vote. */
  readonly voters: readonly NodeId[];
  /** Number of messages that the election services have sent, each counted once. */
  readonly electionMessages = { toOne: 0, toAll: 0, claims: 0 };
  readonly machines = new Map<string, Machine>();
  readonly log: string[] = [];
  readonly schedulerStep: SchedulerStep;
  readonly executorStep: ExecutorStep;
  readonly coordinatorStep: CoordinatorStep;
  readonly mutation;
  #runs = 0;
  /** The nodes that have ever announced themselves as leader. */
  readonly #leaders = new Set<NodeId>();
  readonly #startedCommands = new Set<JobId>();

  constructor(readonly options: SimulationOptions) {
    const { seed, strategy, mutation, loss } = options;
    this.mutation = mutation;
    this.rng = createRng(seed);
    const duplicates = options.large === undefined ? faultRate.duplicates : 0;
    this.bus = new Bus(this.time, new Links(createRng(seed + 1e9), { ...faultRate, duplicates, loss }), this.rng);
    this.gossip = new Links(createRng(seed + 2e9), { ...faultRate, loss });
    this.store = new SimStore(this, this.rng, mutation);
    this.checker = new InvariantChecker(
      `${strategy}, seed ${seed}`,
      () => this.time.now,
      this.log,
      () => this.store.data,
      options.large === undefined ? 1 : largePartsCheckEvery,
    );
    this.watch = new Watch(this.time, this.store.data, this.checker, options.slots);
    this.strategy = strategies[strategy];
    this.schedulerStep = mutation.wrapScheduler?.(stepScheduler) ?? stepScheduler;
    this.coordinatorStep = mutation.wrapCoordinator?.(onCoordinator) ?? onCoordinator;
    this.executorStep = mutation.wrapExecutor?.(executorStep) ?? executorStep;
    this.names = Array.from({ length: options.nodes }, (_, i) => parseNodeId(`n${i + 1}`));
    this.controlNames = this.names.slice(0, options.large?.controlNodes);
    this.voters = options.large === undefined ? this.names : this.controlNames.slice(0, 5);
  }

  /** @throws RangeError if the node does not exist. */
  abstract getNode(name: string): NodeServices;
  /** @throws RangeError if no user has submitted the job. */
  abstract requirePlan(job: string): JobPlan;

  say(text: () => string): void {
    if (!this.options.trace) return;
    this.log.push(`${this.time.now.toFixed(1).padStart(9)} ${text()}`);
  }
  fail(text: string): never {
    return this.checker.fail('the cores report no defect', text);
  }
  runAfter(ms: number, run: () => void): void {
    this.time.callAfter(ms, run);
  }
  createRunId(): string {
    return `run-${(this.#runs += 1)}`;
  }

  /* ── membership ───────────────────────────────────────────────────────────────────────────────── */

  /** Notifies the services of a machine that its membership service has detected a change of the node `subject`. */
  notifyMemberChange(machine: Machine, kind: 'memberAlive' | 'memberDead' | 'memberLeft', subject: NodeId): void {
    const state = kind === 'memberDead' ? 'dead' : 'left';
    if (kind !== 'memberAlive') this.say(() => `${machine.name}: membership reports ${subject} as ${state}`);
    this.bus.tell(machine.name, [machine], () => {
      const node = this.getNode(machine.name);
      node.election?.handle({ kind, node: subject });
      if (kind !== 'memberAlive') node.splitter?.handle(toNodeLostEvent({ node: subject, state }));
    });
  }

  /* ── election ─────────────────────────────────────────────────────────────────────────────────── */

  sendCoordinator(by: Process, message: BodyOf<typeof coordinator>): void {
    if (!message.resigned) this.checker.checkLeader(by.name, message.term);
    this.electionMessages.toAll += 1;
    this.#leaders.add(by.name);
    const receivers = this.controlNames.map((name) => this.getNode(name).machine);
    this.bus.tell(by.name, receivers, ({ name }) => {
      const { election, splitter } = this.getNode(name);
      election?.handle({ kind: 'message', message: toCoordinatorMessage(message) });
      splitter?.handleCoordinator(message);
    });
  }
  sendMessage(from: NodeId, to: NodeId, event: ElectionEvent): void {
    this.electionMessages.toOne += 1;
    const machine = this.machines.get(to);
    if (machine !== undefined) this.bus.tell(from, [machine], () => this.getNode(to).election?.handle(event));
  }

  /* ── the leader's job-splitter ────────────────────────────────────────────────────────────────── */

  sendSplitterHeartbeat(machine: Machine, epoch: string): void {
    this.bus.tell(machine.name, [machine], () =>
      this.getNode(machine.name).election?.handle({ kind: 'splitterHeartbeat', epoch }),
    );
  }
  sendRollCall(by: Process, term: number): void {
    this.bus.tell(by.name, this.machines.values(), ({ name }) => this.getNode(name).executor?.handleTerm(term));
  }
  onSchedulerEffects(process: Process, event: SchedulerEvent, effects: readonly SchedulerEffect[]): void {
    if (effects.length === 0) return;
    for (const effect of effects) this.watch.checkTakeBacks(effect);
    for (const effect of effects)
      if (effect.kind === 'send') for (const one of effect.request.assignments) this.site.recordAssignment(one);
    this.say(
      () =>
        `${process.name}: on ${event.kind}: ${effects.map((effect) => JSON.stringify(shortenEffect(effect))).join(' ')}`,
    );
  }

  onAttemptFinished(process: Process, finished: AttemptFinished): void {
    this.say(
      () =>
        `${process.name}: ${finished.attempt.job} ${finished.attempt.part}/${finished.attempt.attempt} ${finished.outcome}`,
    );
    this.#toSchedulers(process, { kind: 'attemptFinished', finished });
  }
  sendHeartbeat(process: Process, heartbeat: ExecutorHeartbeat): void {
    this.#toSchedulers(process, { kind: 'heartbeat', heartbeat });
  }
  onRequestAccepted(process: Process, term: number, assignments: readonly Assignment[]): void {
    this.checker.checkTerm(process.name, term);
    this.watch.checkAssignments(process, assignments);
  }
  markStart(machine: NodeId, attempt: string): boolean {
    const { startMarkers } = this.getNode(machine).disk;
    if (startMarkers.has(attempt)) return false;
    startMarkers.add(attempt);
    return true;
  }
  isCommand(job: JobId): boolean {
    return isOnce(this.requirePlan(job).spec);
  }
  onCommandStarted(job: JobId): void {
    if (this.#startedCommands.has(job)) this.checker.fail('a command never runs twice', job);
    this.#startedCommands.add(job);
  }
  keepTerm(process: Process, term: number): void {
    this.getNode(process.name).disk.highestTerm = term;
  }
  /** Sends a message to all nodes with a scheduler. */
  #toSchedulers(from: Process, event: SchedulerEvent): void {
    const schedulers = [...this.#leaders]
      .map((name) => this.getNode(name))
      .filter(({ splitter }) => splitter?.scheduler !== undefined)
      .map(({ machine }) => machine);
    this.bus.tell(from.name, schedulers, ({ name }) => this.getNode(name).splitter?.handle(event));
  }

  /* ── the store ────────────────────────────────────────────────────────────────────────────────── */

  onStoreRequest(op: OperationName, request: unknown): void {
    if (op === 'claimTerm') this.electionMessages.claims += 1;
    if (op === 'commitPart') this.checker.recordAttempt(request as StoreRequest<'commitPart'>);
  }
  onTransaction(act: Act): void {
    this.checker.checkTransaction(act);
    if (this.options.trace)
      this.say(() => `store: ${act.op} of ${act.from}: ${JSON.stringify(act.request)} → ${JSON.stringify(act.reply)}`);
  }
  onInvalidRequest(op: OperationName, from: string, reason: string): void {
    this.checker.fail('no service sends an invalid request', `${op} of ${from}: ${reason}`);
  }
}
