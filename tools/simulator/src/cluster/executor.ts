import {
  AttemptLister,
  type BodyOf,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  type assignParts,
  type stopAttempts,
  type jobEnded,
  Fault,
  knownNewOptions,
  stopGraceMs,
} from '@das/contracts';
import {
  type AttemptEntry,
  type AttemptKey,
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Verdict,
  type AttemptReport,
  toAttemptKey,
  createExecutor,
  AttemptReporter,
  heartbeatMs,
  mustRefuseByReport,
  termReadMs,
  toJobEndedEvent,
  toNodeAttempt,
} from '@das/executor-core';
import { assertNever } from '@das/kernel';
import type { Environment } from './environment.js';
import { AttemptRun } from './attempts/attempt-run.js';
import type { Process } from './machine.js';
import { CommandWork } from './attempts/command-work.js';
import { runsRemotely } from './attempts/remote-attempt.js';
import { MapWork } from './attempts/map-work.js';
import { SplitWork } from './attempts/split-work.js';
import { StepWork } from './attempts/step-work.js';
import { nodeCapacity } from '../workload.js';

const drainReport = { outcome: 'abandoned', reason: 'the node stops' } as const;

function chooseWork(run: AttemptRun) {
  const { kind } = run.assignment;
  if (kind !== 'map') return kind === 'split' ? SplitWork : StepWork;
  return run.plan.hasEffects === true && !runsRemotely(run) ? CommandWork : MapWork;
}

/** The executor of one simulated machine. It executes the effects that the core returns, as the real executor does. */
export class Executor {
  state: ExecutorState;
  readonly runs = new Map<AttemptKey, AttemptRun>();
  readonly #reporter: AttemptReporter;
  /** Simulated nodes are small, but list their attempts like large ones. */
  readonly #lister = new AttemptLister(0);
  /** The attempts that a leader has asked to finish early. */
  readonly #finishing = new Set<AttemptKey>();
  #announcedTerm = 0;
  #termReadAtMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly cluster: Environment,
    readonly process: Process,
    highestTerm: number,
    private readonly epoch: string,
  ) {
    this.state = createExecutor(cluster.options.slots, highestTerm, nodeCapacity.gpus);
    this.#reporter = new AttemptReporter(process.name, (finished) => cluster.onAttemptFinished(this.process, finished));
  }

  start(): void {
    this.#sendHeartbeat();
    this.process.runEvery(heartbeatMs, () => this.#sendHeartbeat());
  }

  assign({ leaderRef, spec, assignments }: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts> {
    const outcome = this.#handle({ kind: 'assigned', term: leaderRef.term, assignments }, spec);
    if (mustRefuseByReport(outcome, spec)) {
      for (const assignment of assignments) this.#report(toAttemptKey(assignment), assignment, drainReport);
      return { outcome: 'accepted', highestTerm: this.state.highestTerm };
    }
    if (outcome === 'accepted') this.cluster.onRequestAccepted(this.process, leaderRef.term, assignments);
    return { outcome, highestTerm: this.state.highestTerm };
  }

  drop({ leaderRef, ...request }: RequestOf<typeof stopAttempts>): void {
    if (request.graceMs !== undefined) for (const ref of request.attempts) this.#finishing.add(toAttemptKey(ref));
    if (this.#handle({ kind: 'stopRequested', term: leaderRef.term, ...request }) === 'accepted')
      this.cluster.onRequestAccepted(this.process, leaderRef.term, []);
  }

  handleJobEnded(ended: BodyOf<typeof jobEnded>): void {
    this.#handle(toJobEndedEvent(ended));
  }

  handleTerm(term: number): void {
    if (term <= this.#announcedTerm) return;
    this.#announcedTerm = term;
    this.#lister.startAgain();
    this.#sendHeartbeat();
  }

  /** Simulates SIGTERM. Queued attempts are returned immediately, running attempts after {@link stopGraceMs}. */
  drain(): void {
    this.#handle({ kind: 'draining' });
    this.#sendHeartbeat();
    this.process.runAfter(stopGraceMs, () => {
      for (const { key, assignment } of [...this.state.attempts.values()]) {
        this.runs.get(key)?.stop();
        this.end(key, assignment, 'returned', drainReport);
      }
      this.#sendHeartbeat();
    });
  }

  /** Handles the end of a worker. The slot of the attempt is free from now on, although the commit is still in progress. */
  handleWorkerEnd(key: AttemptKey): void {
    this.#handle({ kind: 'finished', key });
  }

  handleDivision(
    divided: AttemptEntry['assignment'],
    report: AttemptReport,
    kept: AttemptEntry['assignment'] | undefined,
  ): void {
    const key = toAttemptKey(divided);
    this.#report(key, divided, report);
    this.#handle({ kind: 'divided', key, kept });
  }

  /** Reports the end of an attempt. */
  end(
    key: AttemptKey,
    assignment: AttemptEntry['assignment'],
    kind: 'committed' | 'returned',
    report: AttemptReport,
  ): void {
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
        this.runs.set(effect.attempt.key, new AttemptRun(this.cluster, this, spec, effect.attempt.assignment));
        return;
      case 'start':
        return this.#start(effect.attempt.key);
      case 'continue':
        return this.#continue(effect.divided, effect.attempt.key);
      case 'stop':
        return this.#stop(effect.attempt.key);
      case 'finishEarly':
        return this.runs.get(effect.attempt.key)?.finishEarly();
      case 'limitWait':
        // The simulation has no stream to a file service.
        return;
      case 'takeBack':
        return this.runs.get(effect.attempt.key)?.takeBack();
      case 'refuse':
        this.#stop(effect.attempt.key);
        return this.#report(effect.attempt.key, effect.attempt.assignment, drainReport);
      case 'repeatReport':
        return this.#reporter.repeat(effect.key);
      case 'saveTerm':
        return this.cluster.keepTerm(this.process, effect.term);
      default:
        return assertNever(effect);
    }
  }

  #start(key: AttemptKey): void {
    this.cluster.watch.checkStart(this.process, key);
    this.cluster.watch.checkLoad(this.process, this.#listRunning());
    const run = this.runs.get(key);
    run?.start(chooseWork(run));
  }

  #listRunning(): Array<Pick<AttemptRun, 'spec' | 'assignment'>> {
    return [...this.runs].flatMap(([key, { spec }]) => {
      const attempt = this.state.attempts.get(key);
      return attempt?.state === 'running' ? [{ spec, assignment: attempt.assignment }] : [];
    });
  }

  #continue(divided: AttemptKey, key: AttemptKey): void {
    const run = this.runs.get(divided);
    this.runs.delete(divided);
    if (run !== undefined) this.runs.set(key, run);
    this.cluster.watch.checkStart(this.process, key);
  }

  #stop(key: AttemptKey): void {
    this.runs.get(key)?.stop();
    this.runs.delete(key);
  }

  #report(key: AttemptKey, assignment: AttemptEntry['assignment'], report: AttemptReport): void {
    const { name } = this.process;
    const isAbandoned = report.outcome === 'abandoned';
    const hasReason = isAbandoned && (report.reason ?? drainReport.reason) !== drainReport.reason;
    if (isAbandoned && !hasReason && !this.state.draining && !this.#finishing.has(key))
      this.cluster.fail(`${name} returned ${key} without a reason`);
    const isUnstarted = isAbandoned && this.cluster.isCommand(assignment.job) && this.cluster.markStart(name, key);
    this.#reporter.tell(key, assignment, { ...report, ...(isUnstarted && { unstarted: true }) });
  }

  #sendHeartbeat(): void {
    const { slots, draining } = this.state;
    const { name: node } = this.process;
    const attempts = [...this.state.attempts.values()].map((attempt) =>
      toNodeAttempt(attempt, this.runs.get(attempt.key)?.getProgress()),
    );
    this.cluster.sendHeartbeat(this.process, {
      node,
      epoch: this.epoch,
      ...nodeCapacity,
      slots,
      sandbox: 'bwrap',
      draining,
      ...this.#lister.list(attempts),
      rssBytes: 0,
      newOptions: knownNewOptions,
      workers: slots,
    });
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
