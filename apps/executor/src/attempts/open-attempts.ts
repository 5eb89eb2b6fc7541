import { type Assignment, type JobSpec, type NodeAttempt, attemptFinished, benignEndReasons } from '@das/contracts';
import {
  type Attempt,
  type AttemptKey,
  type AttemptReport,
  AttemptReporter,
  type CommitResult,
  type ExecutorEvent,
  type ExecutorState,
  countInState,
  toAttemptKey,
  toAttemptReport,
  toNodeAttempt,
} from '@das/executor-core';
import { getErrorMessage } from '@das/kernel';
import { type ServiceContext, createAttemptTraceparent, withSpan } from '@das/platform';
import type { Outbox } from '../output/outbox.js';
import { RefusedError } from '../output/output.js';
import type { WorkingAttempt } from './running-items.js';
import { isJobEndedFault, toIncompatibility } from '../output/store-faults.js';
import type { AttemptFactory } from './attempt-factory.js';
import type { AttemptRun } from './attempt-run.js';
import { NothingFinishedError } from './early-finish.js';

/** Maximum number of queued attempts that fetch their first page of items in advance (at most 1 MiB each). */
const preparedMax = 16;

/** The state machine of the executor. */
interface Machine {
  getState(): ExecutorState;
  handle(event: ExecutorEvent): void;
}

/** Starts and stops the runs of the open attempts. Reports the end of each to the state machine and to the leader. */
export class OpenAttempts {
  readonly #runs = new Map<AttemptKey, AttemptRun>();
  readonly #busy = new Map<AttemptRun, Promise<void>>();
  readonly #reporter: AttemptReporter;

  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'bus' | 'log'>,
    private readonly factory: AttemptFactory,
    private readonly outbox: Outbox,
    private readonly machine: Machine,
  ) {
    this.#reporter = new AttemptReporter(context.node, (finished) => context.bus.publish(attemptFinished, finished));
  }

  get #state(): ExecutorState {
    return this.machine.getState();
  }

  /** Returns the attempts of this node, for heartbeats. */
  list(): NodeAttempt[] {
    return [...this.#state.attempts.values()].map((attempt) =>
      toNodeAttempt(attempt, this.#runs.get(attempt.key)?.getProgress()),
    );
  }

  listWorking(): WorkingAttempt[] {
    return [...this.#runs.values()].flatMap((run) => run.working ?? []);
  }

  /** Stops the given items of a job, if they run now. */
  async abortItems(job: Assignment['job'], items: ReadonlySet<number>): Promise<void> {
    const runs = [...this.#runs.values()].filter(({ assignment }) => assignment.job === job);
    await Promise.all(runs.map((run) => run.aborter.abort(items)));
  }

  prepare({ key, assignment }: Attempt, spec: JobSpec | undefined): void {
    if (spec === undefined) return;
    const run = this.factory.create(spec, assignment);
    this.#runs.set(key, run);
    if (countInState(this.#state, 'queued') <= preparedMax) run.prepare();
  }

  start(attempt: Attempt): void {
    const run = this.#runs.get(attempt.key);
    if (run === undefined) return;
    const traceparent = createAttemptTraceparent(run.spec.traceparent, attempt.assignment);
    const attributes = { 'das.job': run.spec.job, 'das.part': attempt.assignment.part };
    const running = withSpan('executor.attempt', { traceparent, attributes }, () => this.#runAttempt(attempt, run));
    this.#busy.set(run, running);
    void running.finally(() => this.#busy.delete(run));
  }

  /** Runs an attempt and commits its output. Reports an error to the leader, unless the attempt was stopped. */
  async #runAttempt({ slot }: Attempt, run: AttemptRun): Promise<void> {
    const free = (): void => {
      const key = toAttemptKey(run.assignment);
      if (this.#state.attempts.get(key)?.state === 'running') this.machine.handle({ kind: 'finished', key });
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
    // The code that removes a run also frees its slot. The kind of the error must not decide this, or the attempt could stay open forever.
    if (this.#runs.get(key) !== run) return void run.stop();
    if (error instanceof RefusedError) {
      return this.end(key, assignment, 'returned', { outcome: error.outcome });
    }
    const { job, part, attempt } = assignment;
    // Every job with a workspace begins in this way on a node that supports remote execution. A question is no fault either.
    const isExpected = ['REMOTE_NEEDED', 'ACCESS_PENDING'].includes(toIncompatibility(error).incompatible?.code ?? '');
    const level = isExpected || error instanceof NothingFinishedError ? 'debug' : 'warn';
    this.context.log[level](
      { job, part, attempt, err: error },
      `the attempt was returned to the leader: ${getErrorMessage(error)}`,
    );
    this.end(key, assignment, 'returned', {
      outcome: isJobEndedFault(error) ? 'jobEnded' : 'abandoned',
      reason: getErrorMessage(error),
      ...toIncompatibility(error),
    });
  }

  readonly #onDivided = (divided: Assignment, result: CommitResult, kept: Assignment | undefined): void => {
    const key = toAttemptKey(divided);
    this.#reporter.tell(key, divided, toAttemptReport(result));
    this.machine.handle({ kind: 'divided', key, kept });
  };

  continue(divided: AttemptKey, { key }: Attempt): void {
    const run = this.#remove(divided);
    if (run !== undefined) this.#runs.set(key, run);
  }

  /** Removes an attempt and reports its result. */
  end(key: AttemptKey, assignment: Assignment, kind: 'committed' | 'returned', report: AttemptReport): void {
    const run = this.#remove(key);
    void (kind === 'returned' ? run?.stop() : run?.close(report.outcome === 'committed'));
    const details = report.outcome === 'abandoned' ? run?.preventStart() : run?.describeRemoteProgress();
    this.#reporter.tell(key, assignment, { ...report, ...details });
    this.machine.handle({ kind, key });
  }

  /** Removes an attempt whose output is on disk. The outbox sends the output later, and then reports the result. */
  handOver(key: AttemptKey): void {
    void this.#remove(key)?.stop();
  }

  repeatReport(key: AttemptKey): void {
    this.#reporter.repeat(key);
  }

  stop({ key }: Attempt): void {
    const run = this.#remove(key);
    this.outbox.drop(key);
    run?.stop().catch(this.#logStopError);
  }

  /** Stops a queued attempt, and reports to the leader that this node will not start it. */
  refuse(attempt: Attempt): void {
    const run = this.#runs.get(attempt.key);
    this.stop(attempt);
    this.#reportRefusal(attempt.assignment, run);
  }

  /** Like {@link refuse}, for an assignment that was never queued. */
  refuseNew(assignment: Assignment, spec: JobSpec): void {
    this.#reportRefusal(assignment, this.factory.create(spec, assignment));
  }

  #reportRefusal(assignment: Assignment, run: AttemptRun | undefined): void {
    const reason = this.#state.draining ? 'the node stops' : 'the node was drained';
    this.#reporter.tell(toAttemptKey(assignment), assignment, { outcome: 'abandoned', reason, ...run?.preventStart() });
  }

  takeBack(attempt: Attempt): void {
    this.#takeBack(attempt).catch(this.#logStopError);
  }

  /** Heartbeats list the attempt until its worker has exited. Otherwise the leader could start its part while the worker still runs. */
  async #takeBack({ key, assignment }: Attempt): Promise<void> {
    const stopping = this.#runs.get(key)?.takeBack();
    if (stopping === undefined) return;
    this.#runs.delete(key);
    // The worker is killed at once, so an error concerns only the cleanup.
    await stopping.catch(this.#logStopError);
    const report = { outcome: 'abandoned', reason: benignEndReasons.takenBack, isTakenBack: true } as const;
    this.end(key, assignment, 'returned', report);
  }

  /** Makes all map parts commit their finished items, see {@link AttemptRun.finishEarly}. Resolves when they have, or were returned. */
  async finishAllEarly(graceMs?: number): Promise<void> {
    const parts = [...this.#state.attempts.values()].filter(({ assignment }) => assignment.kind === 'map');
    for (const attempt of parts) if (attempt.state === 'running') this.finishEarly(attempt, graceMs);
    await Promise.allSettled([...this.#busy].flatMap(([run, ended]) => (run.assignment.kind === 'map' ? ended : [])));
  }

  finishEarly(attempt: Attempt, graceMs: number | undefined): void {
    if (this.#runs.get(attempt.key)?.finishEarly(graceMs) !== false) return;
    this.#returnAttempt(attempt, this.#state.draining ? 'the node stops' : 'its job stops').catch(this.#logStopError);
  }

  limitWait({ key }: Attempt): void {
    this.#runs.get(key)?.limitWait();
  }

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
    this.machine.handle({ kind: 'returned', key });
    this.#runs.delete(key);
    this.outbox.drop(key);
    const prevented = run?.preventStart();
    await run?.stop();
    this.#reporter.tell(key, assignment, { outcome: 'abandoned', reason, ...prevented });
  }

  #remove(key: AttemptKey): AttemptRun | undefined {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    return run;
  }

  readonly #logStopError = (error: unknown): void =>
    this.context.log.error({ err: error }, 'a worker could not be stopped');
}
