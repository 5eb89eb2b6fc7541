import {
  type Assignment,
  type JobSpec,
  type NodeAttempt,
  attemptFinished,
  benignEndReasons,
  endlessGraceMs,
} from '@das/contracts';
import {
  type AttemptEntry,
  type AttemptKey,
  type AttemptReport,
  AttemptReporter,
  type CommitResult,
  type ExecutorEvent,
  type ExecutorState,
  countInState,
  countSlotsForPlaces,
  isLoan,
  toAttemptKey,
  toAttemptReport,
  toNodeAttempt,
} from '@das/executor-core';
import { getErrorMessage } from '@das/kernel';
import { type ServiceContext, createAttemptTraceparent, withSpan } from '@das/platform';
import type { Outbox } from '../output/outbox.js';
import { RefusedError } from '@das/store-client';
import type { WorkingAttempt } from './running-items.js';
import { isExpectedRefusal, isJobEndedFault, toIncompatibility } from '../output/store-faults.js';
import type { AttemptServices } from './attempt-services.js';
import { Attempt } from './attempt.js';
import type { OpenAttempt } from './open-attempt.js';
import { PlacedAttempt, takesPlace } from './places/placed-attempt.js';
import { NothingFinishedError } from './stopping/early-finish.js';

/** Maximum number of queued attempts that fetch their first page of items in advance (at most 1 MiB each). */
const preparedMax = 16;

/** The state machine of the executor. */
interface Machine {
  getState(): ExecutorState;
  handle(event: ExecutorEvent): void;
}

/** Starts and stops the attempts that the state machine has accepted. Reports the end of each to the state machine and to the leader. */
export class OpenAttempts {
  readonly #attempts = new Map<AttemptKey, OpenAttempt>();
  readonly #busy = new Map<OpenAttempt, Promise<void>>();
  readonly #reporter: AttemptReporter;

  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'bus' | 'log'>,
    private readonly services: AttemptServices,
    private readonly outbox: Outbox,
    private readonly machine: Machine,
  ) {
    this.#reporter = new AttemptReporter(context.node, (finished) =>
      context.bus.publish(attemptFinished, finished, { isBatched: 'ended' in finished && finished.ended === true }),
    );
    services.shared.countSlots = () => countSlotsForPlaces(this.#state);
  }

  get #state(): ExecutorState {
    return this.machine.getState();
  }

  /** Returns the attempts of this node, for heartbeats. */
  list(): NodeAttempt[] {
    return [...this.#state.attempts.values()].map((entry) =>
      toNodeAttempt(entry, this.#attempts.get(entry.key)?.getProgress()),
    );
  }

  listWorking(): WorkingAttempt[] {
    return [...this.#attempts.values()].flatMap((attempt) => attempt.working ?? []);
  }

  /** Returns the attempts whose interruption could repeat an effect. */
  listWithEffects(): OpenAttempt[] {
    const isRunning = (key: AttemptKey): boolean => this.#state.attempts.get(key)?.state === 'running';
    return [...this.#attempts].flatMap(([key, attempt]) =>
      isRunning(key) && attempt.hasRunningEffects ? attempt : [],
    );
  }

  /** Stops the given items of a job, if they run now. */
  async abortItems(job: Assignment['job'], items: ReadonlySet<number>): Promise<void> {
    const attempts = [...this.#attempts.values()].filter(({ assignment }) => assignment.job === job);
    await Promise.all(attempts.map(async (attempt) => attempt.abortItems(items)));
  }

  prepare({ key, assignment }: AttemptEntry, spec: JobSpec | undefined): void {
    if (spec === undefined) return;
    const attempt = new (takesPlace(spec, assignment) ? PlacedAttempt : Attempt)(this.services, spec, assignment);
    this.#attempts.set(key, attempt);
    if (countInState(this.#state, 'queued') <= preparedMax) attempt.prepare();
  }

  start(entry: AttemptEntry): void {
    const attempt = this.#attempts.get(entry.key);
    if (attempt === undefined) return;
    if (attempt instanceof Attempt) this.services.shared.releaseEmpty();
    const traceparent = createAttemptTraceparent(attempt.spec.traceparent, entry.assignment);
    const attributes = { 'das.job': attempt.spec.job, 'das.part': entry.assignment.part };
    const running = withSpan('executor.attempt', { traceparent, attributes }, () => this.#runAttempt(entry, attempt));
    this.#busy.set(attempt, running);
    void running.finally(() => this.#busy.delete(attempt));
  }

  /** Runs an attempt and commits its output. Reports an error to the leader, unless the attempt was stopped. */
  async #runAttempt({ slot: index = 0 }: AttemptEntry, attempt: OpenAttempt): Promise<void> {
    const free = (): void => {
      const key = toAttemptKey(attempt.assignment);
      if (this.#state.attempts.get(key)?.state === 'running') this.machine.handle({ kind: 'finished', key });
    };
    // Without this limit, the outputs of a slow link would pile up.
    const mayFree = (): boolean => countInState(this.#state, 'committing') < this.#state.slots;
    try {
      const ran = await attempt.run({ index, mayFree, free }, this.#onDivided);
      // The worker has finished, so another attempt can use the slot while the commit is in progress.
      free();
      await this.outbox.add(await attempt.finish(ran));
      await attempt.close(false);
    } catch (error) {
      this.#onError(attempt, error);
    }
  }

  #onError(attempt: OpenAttempt, error: unknown): void {
    const { assignment } = attempt;
    const key = toAttemptKey(assignment);
    // The code that removes an attempt also frees its slot. The kind of the error must not decide this, or the attempt could stay open forever.
    if (this.#attempts.get(key) !== attempt) return void attempt.stop();
    if (error instanceof RefusedError) {
      return this.end(key, assignment, 'returned', { outcome: error.outcome });
    }
    const level = isExpectedRefusal(error) || error instanceof NothingFinishedError ? 'debug' : 'warn';
    this.context.log[level](
      { job: assignment.job, part: assignment.part, attempt: assignment.attempt, err: error },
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

  continue(divided: AttemptKey, { key }: AttemptEntry): void {
    const attempt = this.#remove(divided);
    if (attempt !== undefined) this.#attempts.set(key, attempt);
  }

  /** Removes an attempt and reports its result. */
  end(key: AttemptKey, assignment: Assignment, kind: 'committed' | 'returned', report: AttemptReport): void {
    const attempt = this.#remove(key);
    void (kind === 'returned' ? attempt?.stop() : attempt?.close(report.outcome === 'committed'));
    // An attempt that is no longer known here was taken back, which proves that it had no effect, or has run and comes from the outbox.
    const describeReturn = () => attempt?.describeReturn() ?? ('isTakenBack' in report ? {} : { mayHaveEffects: true });
    const details = report.outcome === 'abandoned' ? describeReturn() : attempt?.environment.remote?.describe();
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

  stop({ key }: AttemptEntry): void {
    const attempt = this.#remove(key);
    this.outbox.drop(key);
    attempt?.stop().catch(this.#logStopError);
  }

  /** Stops a queued attempt, and reports to the leader that this node will not start it. */
  refuse(entry: AttemptEntry): void {
    const attempt = this.#attempts.get(entry.key);
    this.stop(entry);
    this.#reportRefusal(entry.assignment, attempt);
  }

  /** Like {@link refuse}, for an assignment that was never queued. */
  refuseNew(assignment: Assignment, spec: JobSpec): void {
    this.#reportRefusal(assignment, new Attempt(this.services, spec, assignment));
  }

  #reportRefusal(assignment: Assignment, attempt: OpenAttempt | undefined): void {
    const reason = this.#state.draining ? 'the node stops' : 'the node was drained';
    this.#reporter.tell(toAttemptKey(assignment), assignment, {
      outcome: 'abandoned',
      reason,
      ...attempt?.preventStart(),
    });
  }

  /** Like {@link limitWait}, this concerns only remote attempts. */
  takeBack(entry: AttemptEntry): void {
    this.#takeBack(entry).catch(this.#logStopError);
  }

  /** Heartbeats list the attempt until its worker has exited. Otherwise the leader could start its part while the worker still runs. */
  async #takeBack({ key, assignment }: AttemptEntry): Promise<void> {
    const attempt = this.#attempts.get(key);
    if (attempt?.environment.remote?.discard() !== true) return;
    this.#attempts.delete(key);
    // The worker is killed at once, so an error concerns only the cleanup.
    await attempt.stop().catch(this.#logStopError);
    const report = { outcome: 'abandoned', reason: benignEndReasons.takenBack, isTakenBack: true } as const;
    this.end(key, assignment, 'returned', report);
  }

  /** Makes all map parts commit their finished items, see {@link Attempt.finishEarly}. Resolves when they have, or were returned. */
  async finishAllEarly(graceMs?: number): Promise<void> {
    const parts = [...this.#state.attempts.values()].filter(({ assignment }) => assignment.kind === 'map');
    for (const entry of parts) if (entry.state === 'running') this.finishEarly(entry, graceMs);
    await Promise.allSettled(
      [...this.#busy].flatMap(([attempt, ended]) => (attempt.assignment.kind === 'map' ? ended : [])),
    );
  }

  /** Lets the `map` parts start no further item. A nested job in a lent slot continues, because a running item waits for it. */
  finishRunningItems(): void {
    for (const entry of [...this.#state.attempts.values()])
      if (entry.state === 'running' && entry.assignment.kind === 'map' && !isLoan(entry.assignment))
        this.finishEarly(entry, endlessGraceMs);
  }

  finishEarly(entry: AttemptEntry, graceMs: number | undefined): void {
    if (this.#attempts.get(entry.key)?.finishEarly(graceMs) !== false) return;
    this.#returnAttempt(entry, this.#state.draining ? 'the node stops' : 'its job stops').catch(this.#logStopError);
  }

  limitWait({ key }: AttemptEntry): void {
    this.#attempts.get(key)?.environment.remote?.limitWait();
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
    await Promise.allSettled(open.map((entry) => this.#returnAttempt(entry, reason)));
    if (isMeant === undefined) await this.waitUntilIdle();
  }

  /**
   * Saves the finished output of an attempt in the spool, so that the service can commit this output after a restart. If the output is not
   * finished or cannot be saved, returns the attempt to the leader.
   */
  async #returnAttempt({ key, assignment }: AttemptEntry, reason: string): Promise<void> {
    const attempt = this.#attempts.get(key);
    if (this.outbox.has(key) && (await this.outbox.secure(key))) return;
    this.machine.handle({ kind: 'returned', key });
    this.#attempts.delete(key);
    this.outbox.drop(key);
    const prevented = attempt?.describeReturn();
    await attempt?.stop();
    this.#reporter.tell(key, assignment, { outcome: 'abandoned', reason, ...prevented });
  }

  #remove(key: AttemptKey): OpenAttempt | undefined {
    const attempt = this.#attempts.get(key);
    this.#attempts.delete(key);
    return attempt;
  }

  readonly #logStopError = (error: unknown): void =>
    this.context.log.error({ err: error }, 'a worker could not be stopped');
}
