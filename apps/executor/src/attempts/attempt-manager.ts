import {
  type Assignment,
  type BodyOf,
  type NodeAttempt,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  type assignParts,
  type stopAttempts,
  jobEnded,
  attemptFinished,
  spareReasons,
} from '@das/contracts';
import {
  type Attempt,
  type AttemptKey,
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Verdict,
  type AttemptReport,
  type CommitResult,
  toAttemptKey,
  countInState,
  createExecutor,
  step,
  toAttemptReport,
  AttemptReporter,
  mustRefuseByReport,
  toJobEndedEvent,
  toNodeAttempt,
} from '@das/execution';
import { type Cancel, type JobId, getErrorMessage } from '@das/kernel';
import { listen } from '@das/messaging';
import { type ServiceContext, createAttemptTraceparent, withSpan } from '@das/platform';
import type { WorkingAttempt } from '../running/running-items.js';
import { AttemptRun } from './attempt-run.js';
import type { AttemptContext } from './attempt-context.js';
import { NothingFinishedError } from './early-finish.js';
import { RefusedError } from '../output/output.js';
import type { Outbox } from '../output/outbox.js';
import { isJobEndedFault, toIncompatibility } from '../store/store-faults.js';
import type { TermGuard } from '../terms/term-guard.js';

/** Maximum number of queued attempts that fetch their first page of items in advance (at most 1 MiB each). */
const preparedMax = 16;

/** Passes events to the executor's state machine one at a time, and performs the effects that the state machine returns. */
export class ExecutorShell {
  #state: ExecutorState;
  readonly #runs = new Map<AttemptKey, AttemptRun>();
  readonly #reporter: AttemptReporter;
  /** The subscriptions to the ends of the jobs that have attempts or workers on this node. */
  readonly #jobs = new Map<JobId, Cancel>();
  /** The jobs of `#jobs` that this node runs on a copy. */
  readonly #copied = new Set<JobId>();
  readonly #busy = new Map<AttemptRun, Promise<void>>();

  /** `kept`: the attempts whose output was already in the spool when the service started. */
  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'bus' | 'log'>,
    private readonly attemptContext: AttemptContext,
    private readonly terms: TermGuard,
    private readonly outbox: Outbox,
    slots: number,
    kept: readonly Assignment[],
  ) {
    this.#reporter = new AttemptReporter(context.node, (finished) => context.bus.publish(attemptFinished, finished));
    this.#state = createExecutor(slots, terms.read(), attemptContext.pools.gpus);
    for (const { job } of kept) this.#watchJob(job);
    this.#handle({ kind: 'restored', assignments: kept });
    outbox.start({
      onHandedOver: (key) => this.#onHandedOver(key),
      onEnded: (key, assignment, kind, report) => this.#end(key, assignment, kind, report),
    });
  }

  get state(): ExecutorState {
    return this.#state;
  }

  assign({ leaderRef, spec, assignments }: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts> {
    this.#watchJob(spec.job);
    if (assignments.some(({ copy }) => copy !== undefined)) this.#copied.add(spec.job);
    const outcome = this.#handle({ kind: 'assigned', term: leaderRef.term, assignments }, spec);
    const { highestTerm } = this.#state;
    if (!mustRefuseByReport(outcome, spec)) return { outcome, highestTerm };
    for (const assignment of assignments)
      this.#refuse(toAttemptKey(assignment), assignment, this.#createRun(assignment, spec));
    return { outcome: 'accepted', highestTerm };
  }

  drop({ leaderRef, ...request }: RequestOf<typeof stopAttempts>): ReplyOf<typeof stopAttempts> {
    const verdict = this.#handle({ kind: 'stopRequested', term: leaderRef.term, ...request });
    return { outcome: verdict === 'staleTerm' ? 'staleTerm' : 'stopped', highestTerm: this.#state.highestTerm };
  }

  /** Returns whether a part of the job can start here without the leader. Only the leader decides what may run on a copy. */
  isWarmFor(job: JobId): boolean {
    return this.attemptContext.pools.hasIdle(job) && !this.#copied.has(job);
  }

  /** Ends the subscriptions for jobs that have neither an attempt nor a worker here. */
  forgetIdleJobs(): void {
    const active = new Set([...this.#state.attempts.values()].map(({ assignment }) => assignment.job));
    for (const [job, cancel] of this.#jobs) {
      if (active.has(job) || this.attemptContext.pools.hasIdle(job)) continue;
      this.#jobs.delete(job);
      this.#copied.delete(job);
      cancel();
    }
  }

  #watchJob(key: JobId): void {
    if (this.#jobs.has(key)) return;
    this.#jobs.set(
      key,
      listen(this.context.bus, jobEnded, (ended) => this.#endJob(ended), { key }),
    );
  }

  #endJob(ended: BodyOf<typeof jobEnded>): void {
    this.#handle(toJobEndedEvent(ended));
    this.attemptContext.pools.endJob(ended.job, ended.belowGeneration, ended.state === 'cancelled');
    this.attemptContext.copies.forget(ended.job);
  }

  setBufferFull(full: boolean): void {
    this.#handle({ kind: 'bufferChanged', full });
  }

  /** Returns the attempts of this node, for heartbeats. */
  listAttempts(): NodeAttempt[] {
    return [...this.#state.attempts.values()].map((attempt) =>
      toNodeAttempt(attempt, this.#runs.get(attempt.key)?.getProgress()),
    );
  }

  listWorking(): WorkingAttempt[] {
    return [...this.#runs.values()].flatMap((run) => run.working ?? []);
  }

  /** Rejects new attempts, and returns the queued attempts to the leader. */
  drain(): void {
    this.#handle({ kind: 'draining' });
  }

  /** Returns the queued attempts to the leader. The running attempts continue. */
  returnQueued(): void {
    this.#handle({ kind: 'drained' });
  }

  /** Makes all map parts commit their finished items, see {@link AttemptRun.finishEarly}. Resolves when they have, or were returned. */
  async finishAllEarly(graceMs?: number): Promise<void> {
    const parts = [...this.#state.attempts.values()].filter(({ assignment }) => assignment.kind === 'map');
    for (const attempt of parts) if (attempt.state === 'running') this.#finishEarly(attempt, graceMs);
    await Promise.allSettled([...this.#busy].flatMap(([run, ended]) => (run.assignment.kind === 'map' ? ended : [])));
  }

  #finishEarly(attempt: Attempt, graceMs: number | undefined): void {
    if (this.#runs.get(attempt.key)?.finishEarly(graceMs) !== false) return;
    this.#returnAttempt(attempt, this.#state.draining ? 'the node stops' : 'its job stops').catch(this.#logStopError);
  }

  readonly #logStopError = (error: unknown): void =>
    this.context.log.error({ err: error }, 'a worker could not be stopped');

  /** Resolves when no attempt is running or committing. */
  async waitUntilIdle(): Promise<void> {
    while (this.#busy.size > 0) await Promise.allSettled(this.#busy.values());
  }

  /**
   * Returns all open attempts to the leader, except attempts whose finished output is on disk. Resolves when the workers of the attempts
   * have exited.
   */
  async giveAllBack(reason: string, isMeant?: (assignment: Assignment) => boolean): Promise<void> {
    const open = [...this.#state.attempts.values()].filter(({ assignment }) => isMeant?.(assignment) ?? true);
    await Promise.allSettled(open.map((attempt) => this.#returnAttempt(attempt, reason)));
    if (isMeant === undefined) await this.waitUntilIdle();
  }

  /**
   * Saves the finished output of an attempt in the spool, so that the service can commit this output after a restart. If the output is not
   * finished or cannot be saved, returns the attempt to the leader.
   */
  async #returnAttempt({ key, assignment }: Attempt, reason: string): Promise<void> {
    const run = this.#runs.get(key);
    if (this.outbox.has(key) && (await this.outbox.secure(key))) return;
    this.#handle({ kind: 'returned', key });
    this.#runs.delete(key);
    this.outbox.drop(key);
    const prevented = run?.preventStart();
    await run?.stop();
    this.#reporter.tell(key, assignment, { outcome: 'abandoned', reason, ...prevented });
  }

  #handle(event: ExecutorEvent, spec?: JobSpec): Verdict {
    const { state, effects, verdict } = step(this.#state, event);
    this.#state = state;
    for (const effect of effects) this.#perform(effect, spec);
    if (verdict === 'staleTerm') this.#readTerm();
    return verdict;
  }

  #perform(effect: ExecutorEffect, spec: JobSpec | undefined): void {
    switch (effect.kind) {
      case 'prepare':
        return this.#prepare(effect.attempt, spec);
      case 'start':
        return this.#start(effect.attempt);
      case 'stop':
        return this.#stop(effect.attempt);
      case 'finishEarly':
        return this.#finishEarly(effect.attempt, effect.graceMs);
      case 'takeBack':
        return void this.#takeBack(effect.attempt).catch(this.#logStopError);
      case 'refuse': {
        const run = this.#runs.get(effect.attempt.key);
        this.#stop(effect.attempt);
        return this.#refuse(effect.attempt.key, effect.attempt.assignment, run);
      }
      case 'continue':
        return this.#continue(effect.divided, effect.attempt);
      case 'repeatReport':
        return this.#reporter.repeat(effect.key);
      case 'saveTerm':
        return this.terms.keep(effect.term);
    }
  }

  /** Heartbeats list the attempt until its worker has exited. Otherwise the leader could start its part while the worker still runs. */
  async #takeBack({ key, assignment }: Attempt): Promise<void> {
    const stopping = this.#runs.get(key)?.takeBack();
    if (stopping === undefined) return;
    this.#runs.delete(key);
    // The worker is killed at once, so an error concerns only the cleanup.
    await stopping.catch(this.#logStopError);
    const report = { outcome: 'abandoned', reason: spareReasons.takenBack, isTakenBack: true } as const;
    this.#end(key, assignment, 'returned', report);
  }

  /** Reports to the leader that this node will not start an attempt. */
  #refuse(key: AttemptKey, assignment: Assignment, run: AttemptRun | undefined): void {
    const reason = this.#state.draining ? 'the node stops' : 'the node was drained';
    this.#reporter.tell(key, assignment, { outcome: 'abandoned', reason, ...run?.preventStart() });
  }

  readonly #createRun = (assignment: Assignment, spec: JobSpec): AttemptRun =>
    new AttemptRun(this.attemptContext, spec, assignment);

  #prepare({ key, assignment }: Attempt, spec: JobSpec | undefined): void {
    if (spec === undefined) return;
    const run = this.#createRun(assignment, spec);
    this.#runs.set(key, run);
    if (countInState(this.#state, 'queued') <= preparedMax) run.prepare();
  }

  #start(attempt: Attempt): void {
    const run = this.#runs.get(attempt.key);
    if (run === undefined) return;
    const traceparent = createAttemptTraceparent(run.spec.traceparent, attempt.assignment);
    const attributes = { 'das.job': run.spec.job, 'das.part': attempt.assignment.part };
    const running = withSpan('executor.attempt', { traceparent, attributes }, () => this.#runAttempt(attempt, run));
    this.#busy.set(run, running);
    void running.finally(() => this.#busy.delete(run));
  }

  #continue(divided: AttemptKey, { key }: Attempt): void {
    const run = this.#runs.get(divided);
    this.#runs.delete(divided);
    if (run !== undefined) this.#runs.set(key, run);
  }

  readonly #onDivided = (divided: Assignment, result: CommitResult, kept: Assignment | undefined): void => {
    const key = toAttemptKey(divided);
    this.#reporter.tell(key, divided, toAttemptReport(result));
    this.#handle({ kind: 'divided', key, kept });
  };

  #stop({ key }: Attempt): void {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    this.outbox.drop(key);
    run?.stop().catch(this.#logStopError);
  }

  /** Runs an attempt and commits its output. Reports an error to the leader, unless the attempt was stopped. */
  async #runAttempt({ slot }: Attempt, run: AttemptRun): Promise<void> {
    const free = (): void => {
      const key = toAttemptKey(run.assignment);
      if (this.#state.attempts.get(key)?.state === 'running') this.#handle({ kind: 'finished', key });
    };
    // Without this limit, the outputs of a slow link would pile up.
    const mayFree = (): boolean => countInState(this.#state, 'committing') < this.#state.slots;
    try {
      const ran = await run.run(slot, this.#onDivided, { mayFree, free });
      // The worker has finished, so another attempt can use the slot while the commit is in progress.
      free();
      await this.outbox.add(await run.finish(ran));
      await run.close(false);
    } catch (error) {
      this.#onError(run, error);
    }
  }

  #onError(run: AttemptRun, error: unknown): void {
    const { assignment } = run;
    const key = toAttemptKey(assignment);
    // Whoever removes a run also frees its slot. The kind of the error must not decide this, or the attempt could stay open forever.
    if (this.#runs.get(key) !== run) return void run.stop();
    if (error instanceof RefusedError) {
      return this.#end(key, assignment, 'returned', { outcome: error.outcome });
    }
    const { job, part, attempt } = assignment;
    // Every job with a workspace begins in this way on a node that can copy.
    const isCopyNeeded = toIncompatibility(error).incompatible?.code === 'COPY_NEEDED';
    const level = isCopyNeeded || error instanceof NothingFinishedError ? 'debug' : 'warn';
    this.context.log[level](
      { job, part, attempt, err: error },
      `the attempt was returned to the leader: ${getErrorMessage(error)}`,
    );
    this.#end(key, assignment, 'returned', {
      outcome: isJobEndedFault(error) ? 'jobEnded' : 'abandoned',
      reason: getErrorMessage(error),
      ...toIncompatibility(error),
    });
  }

  /** Removes an attempt and reports its result. */
  #end(key: AttemptKey, assignment: Assignment, kind: 'committed' | 'returned', report: AttemptReport): void {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    void (kind === 'returned' ? run?.stop() : run?.close(report.outcome === 'committed'));
    const details = report.outcome === 'abandoned' ? run?.preventStart() : run?.copy.describe();
    this.#reporter.tell(key, assignment, { ...report, ...details });
    this.#handle({ kind, key });
  }

  /**
   * Called when the output of an attempt is on disk. Removes the attempt from memory. Does not report its result, because the outbox sends
   * the output later and then reports the result.
   */
  #onHandedOver(key: AttemptKey): void {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    void run?.stop();
  }

  #readTerm(): void {
    const { highestTerm } = this.#state;
    this.terms.ask((term) => void this.#handle({ kind: 'termRead', term, highestTerm }));
  }
}
