import { type Assignment, type JobSpec, isSpeculative } from '@das/contracts';
import { type AttemptView, type Environment, type Slot } from '@das/environments';
import { type Commit } from '@das/executor-core';
import { withSpan } from '@das/platform';
import { throwIfStopped, waitUnlessStopped } from '@das/store-client';
import { CommandRun } from '../commands/command-run.js';
import type { FinishedAttempt } from '../output/pending-commit.js';
import type { AttemptServices } from './attempt-services.js';
import type { OpenAttempt } from './open-attempt.js';
import { toResumedCommit } from './parts/part-checkpoints.js';
import { findRefusal, toErrorCommit, toRecoveredCommit } from './parts/part-commits.js';
import { PartInput } from './parts/part-input.js';
import { type DivisionListener, PartRecall } from './parts/part-recall.js';
import type { PartResults } from './parts/part-results.js';
import { type AttemptProgress, ProgressMeter } from './progress-meter.js';
import type { WorkingAttempt } from './running-items.js';
import { ItemAborter } from './stopping/item-aborter.js';
import { checkJobLimits, isWidened } from './stopping/job-limits.js';
import { WorkerRun } from './worker-run.js';

/**
 * One run of a part on this node. `OpenAttempts` calls its four steps: {@link prepare} while it waits for a slot, {@link run} in the slot,
 * {@link finish} to hand the commit to the outbox, and {@link close} when the store has replied.
 */
export class Attempt implements OpenAttempt {
  readonly #stop = new AbortController();
  readonly #progress = new ProgressMeter();
  readonly #input: PartInput;
  /** Set if the attempt is a command that runs once. */
  readonly #command: CommandRun | undefined;
  readonly #workerRun: WorkerRun;
  readonly #recall: PartRecall;
  readonly environment: Environment;
  readonly aborter: ItemAborter;

  constructor(
    private readonly services: AttemptServices,
    readonly spec: JobSpec,
    assignment: Assignment,
  ) {
    const { signal } = this.#stop;
    const { workers, clock, store, markers } = services;
    const input = (this.#input = new PartInput(services, spec, assignment));
    if (spec.command?.once === true && assignment.kind === 'main')
      this.#command = new CommandRun(
        { node: workers.node, clock, store, markers },
        assignment,
        spec.options.limits?.stepOutputBytes,
      );
    this.environment = services.environments.create(this.#createView(assignment));
    const mayHaveEffects = (): boolean =>
      this.environment.mayHaveEffects() || this.#recall?.current.context.locks.isUsed;
    const task = { spec, assignment, signal, input, command: this.#command, mayHaveEffects };
    const run = (this.#workerRun = new WorkerRun(services, task));
    const results = services.results.create(task, run, this.environment);
    this.#recall = new PartRecall(results, clock, signal);
    this.aborter = new ItemAborter(clock, run.stopper, () => this.working);
  }

  /** If the part was divided, these are the results of the items that the worker has kept. */
  get #results(): PartResults {
    return this.#recall.current;
  }

  get assignment(): Assignment {
    return this.#results.context.assignment;
  }

  /** Fetches the code and the first items in advance. */
  prepare(): void {
    this.services.scripts.fetch(this.spec).catch(() => undefined);
    this.#input.prepare();
    this.environment.prepare?.();
  }

  /**
   * Runs the part and returns its commit. After an error that no other node could avoid, the commit reports the part as failed.
   * @throws StoppedError; RefusedError; Fault if the job has ended; NodeIncompatibleError if this node cannot run the job; NotStartedError
   * or WorkerExitedError if this machine cannot start workers.
   */
  async run(slot: Slot, onDivided?: DivisionListener): Promise<Commit> {
    this.#results.slot = slot.index;
    this.#results.enter('fetch');
    try {
      const commit = await this.#results.context.locks.guard(this.#runSteps(slot, onDivided));
      return this.#results.addTiming(commit);
    } catch (thrown) {
      const error = (await this.environment.explain?.(thrown)) ?? thrown;
      const commit = this.#stop.signal.aborted ? undefined : toErrorCommit(this.#results.context, error);
      if (commit === undefined) throw error;
      return this.#results.addTiming(commit);
    }
  }

  async #runSteps(slot: Slot, onDivided: DivisionListener | undefined): Promise<Commit> {
    const { spec, assignment } = this;
    const { workers, clock } = this.services;
    checkJobLimits(spec, workers);
    this.#workerRun.setup = await this.environment.open(slot);
    if (isWidened(spec, assignment, workers)) workers.pools.stopIdle();
    const settled = await this.#fetch();
    if (settled !== undefined) return settled;
    return this.#workerRun.run(this.#recall, {
      onBegun: () => this.#progress.start(clock.monotonic()),
      onDivided: (...division) => {
        this.#progress.restart(this.#results.beganMs);
        onDivided?.(...division);
      },
    });
  }

  /** Waits for the code and the first items. Returns a commit if the part needs no worker, or has items that must not run. */
  async #fetch(): Promise<Commit | undefined> {
    const { spec, assignment, services } = this;
    const { signal } = this.#stop;
    const { context } = this.#results;
    const [earlier] = await withSpan('items-read', {}, () =>
      Promise.all([
        this.environment.recover?.(),
        waitUnlessStopped(signal, services.scripts.fetch(spec)),
        this.#input.waitForFirstPage(),
      ]),
    );
    throwIfStopped(signal);
    if (earlier?.recorded !== undefined) return toRecoveredCommit(this.#results, earlier.recorded);
    if (assignment.kind !== 'map') return undefined;
    return (await this.#resume()) ?? findRefusal(context, services.aborts, earlier?.inDoubt);
  }

  /** Returns a commit if a lost run of the part has left a checkpoint. */
  async #resume(): Promise<Commit | undefined> {
    const { assignment } = this;
    // The leader may not have known that an earlier attempt had effects, because only heartbeats report a lock.
    const mayHaveRun = assignment.isRepeat === true || assignment.attempt > 1;
    if (!mayHaveRun || isSpeculative(assignment) || assignment.to - assignment.from === 1) return undefined;
    const checkpoint = await this.services.contact.resume(this.#results.context);
    return checkpoint && toResumedCommit(this.#results, checkpoint);
  }

  /** Returns the value for the outbox. First waits until the store has all output of a command, because the commit completes its job. */
  async finish(commit: Commit): Promise<FinishedAttempt> {
    await waitUnlessStopped(this.#stop.signal, this.#command?.waitUntilSent() ?? Promise.resolve());
    throwIfStopped(this.#stop.signal);
    return this.#results.finish(commit, this.#workerRun.log?.stored);
  }

  /** Must be called when the store has replied to the commit. */
  close(isCommitted: boolean): Promise<void> | undefined {
    return this.environment.close?.(isCommitted);
  }

  /** Cancels the worker and discards its output. Resolves when the worker has exited. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#input.close();
    this.#results.sink.output.drop();
    await this.#workerRun.cancel();
    await this.close(false);
  }

  /** Stops the given items, if they run now. */
  abortItems(items: ReadonlySet<number>): Promise<void> {
    return this.aborter.abort(items);
  }

  /**
   * Starts no further item, and commits the finished ones after at most `graceMs`. Without `graceMs`, commits those that have arrived.
   * Returns false if the attempt has no such items, because it is a step or has not begun.
   */
  finishEarly(graceMs?: number): boolean {
    return this.#workerRun.early.request(graceMs);
  }

  /**
   * Ensures that a command that runs once does not start after this call. Must be called before the attempt is returned to the leader.
   * Returns `unstarted: false` if the command may have started already. For all other parts, returns an empty object.
   */
  preventStart(): { readonly unstarted?: boolean } {
    return this.#command === undefined ? {} : { unstarted: this.#command.preventStart() };
  }

  /** Must be called before the attempt is returned to the leader. Like {@link preventStart}, and says whether a second run is a repeat. */
  describeReturn(): { readonly unstarted?: boolean; readonly mayHaveEffects?: boolean } {
    const mayHaveEffects = this.#workerRun.hasBegun && this.#results.context.mayHaveEffects();
    return { ...this.preventStart(), ...(mayHaveEffects && { mayHaveEffects }) };
  }

  /** Returns the progress of the attempt, for heartbeats. */
  getProgress(): AttemptProgress {
    return {
      ...this.#progress.read(this.assignment, this.#workerRun.worker, this.services.clock.monotonic()),
      ...(this.#results.context.locks.isUsed && { usesLocks: true }),
      ...this.environment.remote?.describe(),
    };
  }

  /** Whether code of the job runs that must not run twice. An item on a remote node can begin to use the network at any time. */
  get hasRunningEffects(): boolean {
    const { context } = this.#results;
    return this.#workerRun.hasBegun && (context.assignment.remoteUse !== undefined || context.mayHaveEffects());
  }

  /** Undefined while the attempt has no worker. */
  get working(): WorkingAttempt | undefined {
    const { spec, assignment } = this;
    const { worker } = this.#workerRun;
    const { itemMs = 0 } = this.getProgress();
    return worker && { spec, assignment, worker, itemMs };
  }

  #createView(assignment: Assignment): AttemptView {
    return {
      spec: this.spec,
      assignment,
      signal: this.#stop.signal,
      items: this.#input,
      getResults: () => this.#results,
      hasOtherEffects: () => this.#results.context.locks.isUsed || this.#workerRun.log?.outputs.hasLiveOutput === true,
      preventStart: () => this.preventStart(),
    };
  }
}
