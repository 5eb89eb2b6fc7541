import {
  type AttemptFinished,
  type BodyOf,
  type NodeAttempt,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  type assignParts,
  type stopAttempts,
  type jobEnded,
  Fault,
} from '@das/contracts';
import {
  type Attempt,
  type AttemptKey,
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Verdict,
  toAttemptKey,
  createExecutor,
} from '@das/execution';
import { assertNever } from '@das/kernel';
import type { Cluster } from './cluster.js';
import { AttemptRun } from './attempt-run.js';
import type { Process } from './machine.js';
import { isOnce } from '../workload.js';

const heartbeatMs = 1_000;
/** Number of reports about ended attempts that are kept, so that they can be sent again. */
const reportsMax = 1_024;
const termReadMs = 2_000;
/** Time for which running attempts may continue after the service receives SIGTERM (ms). */
export const drainMs = 2_000;

/** The outcome of an attempt, and the fields of its report that differ from the defaults. `#report` adds all other fields. */
export type AttemptReport = Pick<AttemptFinished, 'outcome'> & Partial<AttemptFinished>;

/** The executor of one simulated machine. It executes the effects that the core returns, as the real executor does. */
export class Executor {
  state: ExecutorState;
  readonly runs = new Map<AttemptKey, AttemptRun>();
  readonly #reports = new Map<AttemptKey, AttemptFinished>();
  #announcedTerm = 0;
  #termReadAtMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly cluster: Cluster,
    readonly process: Process,
    slots: number,
    highestTerm: number,
    private readonly epoch: string,
  ) {
    this.state = createExecutor(slots, highestTerm);
  }

  start(): void {
    this.#sendHeartbeat();
    this.process.runEvery(heartbeatMs, () => this.#sendHeartbeat());
  }

  assign({ leaderRef, spec, assignments }: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts> {
    const outcome = this.#handle({ kind: 'assigned', term: leaderRef.term, assignments }, spec);
    if (outcome === 'draining' && isOnce(spec)) {
      for (const assignment of assignments)
        this.#report(toAttemptKey(assignment), assignment, { outcome: 'abandoned', reason: 'the node is draining' });
      return { outcome: 'accepted', highestTerm: this.state.highestTerm };
    }
    if (outcome === 'accepted') this.cluster.onRequestAccepted(this, leaderRef.term, assignments);
    return { outcome, highestTerm: this.state.highestTerm };
  }

  drop({ leaderRef, attempts }: RequestOf<typeof stopAttempts>): void {
    if (this.#handle({ kind: 'stopRequested', term: leaderRef.term, attempts }) === 'accepted')
      this.cluster.onRequestAccepted(this, leaderRef.term, []);
  }

  handleJobEnded({ job, belowGeneration, state }: BodyOf<typeof jobEnded>): void {
    this.#handle({ kind: 'jobEnded', job, belowGeneration, succeeded: state === 'succeeded' });
  }

  handleTerm(term: number): void {
    if (term <= this.#announcedTerm) return;
    this.#announcedTerm = term;
    this.#sendHeartbeat();
  }

  /** Simulates SIGTERM. Queued attempts are returned immediately, running attempts after {@link drainMs}. */
  drain(): void {
    this.#handle({ kind: 'draining' });
    this.#sendHeartbeat();
    this.process.runAfter(drainMs, () => {
      for (const { key, assignment } of [...this.state.attempts.values()]) {
        this.runs.get(key)?.stop();
        this.end(key, assignment, 'returned', { outcome: 'abandoned', reason: 'the node is stopping' });
      }
      this.#sendHeartbeat();
    });
  }

  /** Handles the end of a worker. The slot of the attempt is free from now on, although the commit is still in progress. */
  handleWorkerEnd(key: AttemptKey): void {
    this.#handle({ kind: 'finished', key });
  }

  /** Reports the end of an attempt. */
  end(key: AttemptKey, assignment: Attempt['assignment'], kind: 'committed' | 'returned', report: AttemptReport): void {
    if (!this.runs.delete(key)) return;
    this.#report(key, assignment, report);
    this.#handle({ kind, key });
  }

  #handle(event: ExecutorEvent, spec?: JobSpec): Verdict {
    const { state, effects, verdict } = this.cluster.executorStep(this.state, event);
    this.state = state;
    for (const effect of effects) this.#perform(effect, spec);
    if (verdict === 'staleTerm') this.#readTerm();
    return verdict;
  }

  #perform(effect: ExecutorEffect, spec: JobSpec | undefined): void {
    switch (effect.kind) {
      case 'prepare':
        if (spec === undefined) return;
        this.runs.set(effect.attempt.key, new AttemptRun(this.cluster, this, spec, effect.attempt));
        return;
      case 'start':
        this.cluster.watch.checkStart(this.process, effect.attempt.key);
        return this.runs.get(effect.attempt.key)?.start();
      case 'stop':
        return this.#stop(effect.attempt.key);
      case 'refuse':
        this.#stop(effect.attempt.key);
        return this.#report(effect.attempt.key, effect.attempt.assignment, {
          outcome: 'abandoned',
          reason: 'the node is draining',
        });
      case 'repeatReport':
        return this.#repeatEnd(effect.key);
      case 'saveTerm':
        return this.cluster.keepTerm(this, effect.term);
      default:
        return assertNever(effect);
    }
  }

  #stop(key: AttemptKey): void {
    this.runs.get(key)?.stop();
    this.runs.delete(key);
  }

  #report(
    key: AttemptKey,
    { job, generation, part, attempt, kind }: Attempt['assignment'],
    report: AttemptReport,
  ): void {
    if (report.outcome === 'abandoned' && !this.state.draining)
      this.cluster.fail(`${this.process.name} returned ${key} without a reason`);
    const nothing = { items: 0, busyMs: 0, children: [], failed: [] };
    const about = { attempt: { job, generation, part, attempt }, kind, node: this.process.name };
    const isUnstarted =
      report.outcome === 'abandoned' && this.cluster.isCommand(job) && this.cluster.claim(about.node, key);
    const finished: AttemptFinished = { ...about, ...nothing, ...report, ...(isUnstarted && { unstarted: true }) };
    this.#reports.set(key, finished);
    for (const oldest of this.#reports.keys()) {
      if (this.#reports.size <= reportsMax) break;
      this.#reports.delete(oldest);
    }
    this.cluster.onAttemptFinished(this, finished);
  }

  #repeatEnd(key: AttemptKey): void {
    const finished = this.#reports.get(key);
    if (finished !== undefined) this.cluster.onAttemptFinished(this, finished);
  }

  #sendHeartbeat(): void {
    const { slots, draining } = this.state;
    const { name: node } = this.process;
    const attempts = [...this.state.attempts.values()].map((attempt) => this.#toNodeAttempt(attempt));
    this.cluster.sendHeartbeat(this, {
      node,
      epoch: this.epoch,
      slots,
      draining,
      attempts,
      rssBytes: 0,
      workers: slots,
    });
  }

  #toNodeAttempt({ key, state, assignment }: Attempt): NodeAttempt {
    const { job, generation, part, attempt } = assignment;
    const { items, runningMs } = this.runs.get(key)?.getProgress() ?? { items: 0, runningMs: 0 };
    const phase = state === 'queued' || state === 'running' ? state : 'committing';
    return { job, generation, part, attempt, phase, items, runningMs };
  }

  #readTerm(): void {
    const now = this.process.readClock();
    if (now - this.#termReadAtMs < termReadMs) return;
    this.#termReadAtMs = now;
    const { highestTerm } = this.state;
    this.cluster.store.ask(this.process, 'currentTerm', {}, {}, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault) return;
      this.#handle({ kind: 'termRead', term: outcome.reply.term, highestTerm });
    });
  }
}
