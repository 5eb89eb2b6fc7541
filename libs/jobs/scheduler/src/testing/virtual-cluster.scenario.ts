import {
  type Assignment,
  type AttemptFinished,
  type JobRecord,
  type NodeAttempt,
  type OpenPart,
  AttemptLister,
  toAttemptKey,
  findTimeSlice,
} from '@das/contracts';
import { type EpochMs, type NodeId, parseNodeId } from '@das/kernel';
import { createHeartbeat, openPart } from './assigner.scenario.js';
import { defaultAssignerConfig } from '../core/assigner/config.js';
import { listWaiting } from '../core/assigner/conditions/waiting.js';
import { collectProgress } from '../core/assigner/progress.js';
import { RankedQueue } from '../core/assigner/queues/ranked-queue.js';
import type { SchedulerExtension } from '../core/assigner/state.js';
import { tickMs } from '../core/messages.js';
import type { SchedulerEffect, SchedulerEvent, SchedulerState } from '../core/scheduler-types.js';
import { createScheduler, stepScheduler } from '../core/scheduler.js';

interface VirtualNode {
  readonly name: NodeId;
  readonly slots: number;
  readonly lister: AttemptLister;
  readonly running: Map<Assignment, { readonly at: number; readonly itemMs: number }>;
  /** The node lacks the files of the submitter. */
  readonly needsRemote: boolean;
  isAlive: boolean;
}

const remoteNeeded = {
  outcome: 'abandoned',
  unstarted: true,
  incompatible: { code: 'REMOTE_NEEDED', message: 'no manifest' },
} as const;

/** Runs a scheduler with many nodes in virtual time. The nodes follow time slices, and the store accepts every plan. @internal */
export class VirtualCluster {
  readonly scheduler: SchedulerState;
  readonly nodes: VirtualNode[] = [];
  readonly totals = { items: 0, busyMs: 0, parts: 0, ended: 0, saves: 0, sends: 0 };
  now = 0;
  /** The job has succeeded or failed. */
  isDone = false;
  /** Time that a save takes, apart from 0.1 ms for each attempt (ms). */
  saveMs = 5;
  readonly #timers = new RankedQueue<() => void>();
  readonly #byName = new Map<NodeId, VirtualNode>();
  #timersSet = 0;

  /**
   * @param itemMs Mean time of an item. The parts differ by up to 20 %.
   * @param measure Wraps each call of the scheduler.
   */
  constructor(
    private readonly itemMs: number,
    private readonly measure: <T>(call: () => T) => T = (call) => call(),
    extension?: SchedulerExtension,
  ) {
    this.scheduler = createScheduler(1, parseNodeId('node-0'), defaultAssignerConfig, Infinity, 0, extension);
    this.handle({ kind: 'allLoaded' });
    this.#repeat(tickMs, () => {
      this.handle({ kind: 'tick', at: this.now });
      const { assigner } = this.scheduler;
      measure(() => [
        collectProgress(assigner, this.now as EpochMs, this.now),
        listWaiting(assigner, this.now, this.now),
      ]);
    });
  }

  /** The nodes start within the next second. */
  addNodes(count: number, slots: number, { needsRemote = false } = {}): void {
    for (let i = 0; i < count; i += 1) {
      const name = parseNodeId(`node-${this.nodes.length}`);
      const node = { name, slots, needsRemote, lister: new AttemptLister(), running: new Map(), isAlive: true };
      this.nodes.push(node);
      this.#byName.set(name, node);
      this.#wait((1_000 * i) / count, () => this.#repeat(1_000, () => this.#sendHeartbeat(node)));
    }
  }

  submit(record: JobRecord): void {
    this.handle({ kind: 'jobCreated', record });
  }

  run(ms: number): void {
    const end = this.now + ms;
    for (let next = this.#timers.peek(); next && this.#timers.leastRank <= end; next = this.#timers.peek()) {
      this.now = this.#timers.leastRank;
      this.#timers.delete(next);
      next();
    }
    this.now = end;
  }

  handle(event: SchedulerEvent): void {
    for (const effect of this.measure(() => stepScheduler(this.scheduler, event, this.now))) this.#perform(effect);
  }

  #wait(ms: number, act: () => void): void {
    this.#timers.set(act, this.now + ms, (this.#timersSet += 1));
  }

  #repeat(ms: number, act: () => void): void {
    act();
    this.#wait(ms, () => this.#repeat(ms, act));
  }

  #perform(effect: SchedulerEffect): void {
    if (effect.kind === 'planAgain') this.#wait(0, () => this.handle({ kind: 'tick' }));
    else if (effect.kind === 'advance') this.isDone = true;
    else if (effect.kind === 'save') {
      const { leaderRef, attempts, ended } = effect.request;
      const reply = { outcome: 'saved' as const, term: 1, stale: [] };
      this.totals.saves += 1;
      this.totals.ended += ended.length;
      this.#wait(this.saveMs + attempts.length / 10, () => this.handle({ kind: 'saved', ...leaderRef, reply }));
    } else if (effect.kind === 'send') {
      this.totals.sends += 1;
      this.#start(this.#byName.get(effect.node)!, effect.request.assignments);
    } else if (effect.kind === 'stop') {
      const { running } = this.#byName.get(effect.node)!;
      const keys = new Set(effect.request.attempts.map(toAttemptKey));
      for (const one of running.keys()) if (keys.has(toAttemptKey(one))) running.delete(one);
    }
  }

  #start(node: VirtualNode, assignments: readonly Assignment[]): void {
    for (const assignment of assignments) {
      if (node.needsRemote && assignment.remoteUse === undefined) {
        this.#wait(0, () => this.#report(node, assignment, remoteNeeded));
        continue;
      }
      const { from, to } = assignment;
      const itemMs = this.itemMs * (0.8 + 0.4 * ((this.#timersSet * 0.618_034) % 1));
      const items = Math.min(
        to - from,
        Math.ceil((findTimeSlice(assignment)?.runMs ?? Number.POSITIVE_INFINITY) / itemMs),
      );
      node.running.set(assignment, { at: this.now, itemMs });
      this.#wait(items * itemMs, () => this.#finish(node, assignment, items, items * itemMs));
    }
  }

  #finish(node: VirtualNode, assignment: Assignment, items: number, busyMs: number): void {
    if (!node.isAlive || !node.running.delete(assignment)) return;
    const { from, to, partMs = 0, partsMax = 64 } = { ...assignment, ...findTimeSlice(assignment) };
    const size = Math.ceil(Math.max((partMs * items) / busyMs, (to - from - items) / Math.min(64, partsMax), 1));
    const children: OpenPart[] = [];
    for (let at = from + items; at < to; at += size) children.push(openPart('map', at, Math.min(to, at + size)));
    this.totals.items += items;
    this.totals.busyMs += busyMs;
    this.totals.parts += 1;
    this.#report(node, assignment, { items, busyMs, children, isRemote: node.needsRemote });
  }

  #report(
    { name }: VirtualNode,
    { job, generation, part, attempt, kind }: Assignment,
    more: Partial<AttemptFinished>,
  ): void {
    const empty = { kind, outcome: 'committed' as const, items: 0, busyMs: 0, children: [], failed: [] };
    const finished = { attempt: { job, generation, part, attempt }, node: name, ...empty, ...more };
    this.handle({ kind: 'attemptFinished', finished: finished as AttemptFinished });
  }

  #sendHeartbeat({ name, slots, lister, running, isAlive }: VirtualNode): void {
    if (!isAlive) return;
    const all = [...running].map(([{ job, generation, part, attempt }, run]): NodeAttempt => {
      const runningMs = this.now - run.at;
      const items = Math.floor(runningMs / run.itemMs);
      const itemMs = runningMs % run.itemMs;
      return { job, generation, part, attempt, phase: 'running', items, runningMs, itemMs };
    });
    this.handle({ kind: 'heartbeat', heartbeat: { ...createHeartbeat(name, slots, []), ...lister.list(all) } });
  }
}
