import { type Assignment, Fault, type JobSpec, graceMsDefault } from '@das/contracts';
import type { Commit } from '@das/execution';
import { waitUnlessStopped } from '@das/store-client';
import { NodeIncompatibleError } from '@das/workers';
import type { FinishedAttempt } from '../output/pending-commit.js';
import type { WorkingAttempt } from '../running-items.js';
import type { AttemptContext } from './attempt-context.js';
import { AttemptScope } from './attempt-scope.js';
import type { CopyAttempt, Slot } from './parts/copy-attempt.js';
import type { DivisionListener } from './parts/part-recall.js';
import type { AttemptProgress } from './progress-meter.js';
import { runAttempt } from './runners.js';

/** Controls one attempt on this node, from reading its items to the reply of the store. ./runners.ts contains its steps. */
export class AttemptRun {
  readonly #scope: AttemptScope;

  constructor(
    context: AttemptContext,
    readonly spec: JobSpec,
    assignment: Assignment,
  ) {
    this.#scope = new AttemptScope(context, spec, assignment);
  }

  /** After a recall, this is the assignment of the kept items. */
  get assignment(): Assignment {
    return this.#scope.assignment;
  }

  /** Fetches the code and the first items, and opens the journal, in advance. */
  prepare(): void {
    const { context, journal, items, copyAttempt } = this.#scope;
    journal?.open().catch(() => undefined);
    context.code.ensure(this.spec).catch(() => undefined);
    items.prepare();
    copyAttempt.prepare(items.pages?.first);
  }

  /**
   * Runs the part and returns its commit. If the store permanently rejects a request of the part, returns a commit that reports the part as
   * failed.
   * @throws StoppedError; RefusedError; Fault if the job has ended; NodeIncompatibleError if this node cannot run the job; NotStartedError
   * or WorkerExitedError if this machine cannot start workers.
   */
  async run(slot = 0, onDivided?: DivisionListener, held?: Slot): Promise<Commit> {
    const scope = this.#scope;
    scope.attempt.slot = slot;
    scope.onDivided = (...division) => {
      scope.progress.restart(scope.attempt.beganMs);
      onDivided?.(...division);
    };
    scope.attempt.enter('fetch');
    try {
      const commit = await scope.attempt.locks.guard(runAttempt(scope, held)).finally(() => scope.copyAttempt.end());
      return scope.attempt.addTiming(commit);
    } catch (thrown) {
      const error = this.#explain(thrown);
      await scope.environment.copy?.requestHint();
      const commit = scope.isStopped ? undefined : scope.attempt.part.toErrorCommit(error);
      if (commit !== undefined) return scope.attempt.addTiming(commit);
      throw error;
    }
  }

  /** Returns the first cause of an error. A command that runs once and has started cannot move, so a refusal of its copy fails it. */
  #explain(thrown: unknown): unknown {
    const failure = this.#scope.environment.copy?.failure;
    if (!(failure instanceof NodeIncompatibleError) || this.preventStart().unstarted !== false)
      return failure ?? thrown;
    return new Fault('WORKSPACE_UNAVAILABLE', failure.message, { hint: failure.hint });
  }

  /** Returns the value for the outbox. First waits until the store has all output of a command, because the commit completes its job. */
  async finish(commit: Commit): Promise<FinishedAttempt> {
    const scope = this.#scope;
    await waitUnlessStopped(scope.signal, scope.command?.waitUntilSent() ?? Promise.resolve());
    scope.throwIfStopped();
    return scope.attempt.finish(commit, scope.logged);
  }

  /** Must be called when the store has replied to the commit. Deletes the records that no later attempt needs. */
  close(isCommitted: boolean): Promise<void> | undefined {
    this.#scope.environment.copy?.close(isCommitted);
    return this.#scope.journal?.close(isCommitted);
  }

  /** Returns the progress of the attempt, for heartbeats. */
  getProgress(): AttemptProgress {
    const { context, attempt, worker, progress } = this.#scope;
    return {
      ...progress.read(this.assignment, worker, context.clock.monotonic()),
      ...(attempt.locks.isUsed && { usesLocks: true }),
      ...this.describeCopy(),
    };
  }

  describeCopy(): ReturnType<CopyAttempt['describe']> {
    return this.#scope.copyAttempt.describe();
  }

  /** Returns undefined while the attempt has no worker. */
  get working(): WorkingAttempt | undefined {
    const { spec, assignment, worker } = this.#scope;
    const { itemMs = 0 } = this.getProgress();
    return worker && { spec, assignment, worker, itemMs };
  }

  /** Cancels the worker and discards its output. Resolves when the worker has exited. */
  async stop(): Promise<void> {
    const { attempt, worker, command, journal } = this.#scope;
    this.#scope.abort();
    attempt.part.output.drop();
    if (command === undefined) {
      await worker?.cancel();
      return journal?.close(false);
    }
    await worker?.cancel(this.spec.command?.graceMs ?? graceMsDefault);
    await command.end();
    await command.abandon();
  }

  /** Discards an attempt on a copy, and resolves when its worker has exited. Returns undefined if the attempt must stay. */
  takeBack(): Promise<void> | undefined {
    return this.#scope.copyAttempt.discard() ? this.stop() : undefined;
  }

  /**
   * Starts no further item, and commits the finished ones after at most `graceMs`. Without `graceMs`, commits those that have arrived.
   * Returns false if the attempt has no such items, because it is a step or has not begun.
   */
  finishEarly(graceMs?: number): boolean {
    return this.#scope.early.request(graceMs);
  }

  /**
   * Ensures that a command that runs once does not start after this call. Must be called before the attempt is returned to the leader.
   * Returns `unstarted: false` if the command may have started already. For all other parts, returns an empty object.
   */
  preventStart(): { readonly unstarted?: boolean } {
    const { command } = this.#scope;
    return command === undefined ? {} : { unstarted: command.preventStart() };
  }
}
