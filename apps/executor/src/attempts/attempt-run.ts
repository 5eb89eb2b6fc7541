import { type Assignment, Fault, type JobSpec, graceMsDefault, getOpenInput, listRangeItems } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import { waitUnlessStopped } from '@das/store-client';
import { NodeIncompatibleError, type PooledWorker } from '@das/workers';
import { withSpan } from '@das/platform';
import type { FinishedAttempt } from '../output/pending-commit.js';
import type { WorkingAttempt } from './running-items.js';
import type { AttemptContext } from './attempt-context.js';
import type { RemoteAttempt } from './parts/remote-attempt.js';
import { type Slot, throwIfStopped } from './runner.js';
import type { DivisionListener } from './parts/part-recall.js';
import { type AttemptProgress, ProgressMeter } from './progress-meter.js';
import { AttemptComponents } from './attempt-components.js';
import type { JobEnvironment } from '../environments/environment.js';
import type { PartAttempt } from './parts/part-attempt.js';
import { ItemAborter } from './item-aborter.js';
import { checkJobLimits, isWidened } from './job-limits.js';
import { splitGraceMs } from './worker-stopper.js';

/** Controls one attempt on this node, from reading its items to the reply of the store. */
export class AttemptRun {
  readonly #stop = new AbortController();
  readonly #progress = new ProgressMeter();
  readonly #components: AttemptComponents;
  readonly aborter: ItemAborter;

  constructor(
    private readonly context: AttemptContext,
    readonly spec: JobSpec,
    assignment: Assignment,
  ) {
    this.#components = new AttemptComponents(context, spec, assignment, this.#stop.signal);
    this.aborter = new ItemAborter(context.clock, this.#components.stopper, () => this.working);
  }

  /** After a recall, this is the attempt of the kept items. */
  get #attempt(): PartAttempt {
    return this.#components.recall.current;
  }

  get #remotePart(): JobEnvironment['remotePart'] {
    return this.#components.remoteAttempt.environment.remotePart;
  }

  get assignment(): Assignment {
    return this.#attempt.assignment;
  }

  /** Fetches the code and the first items, and writes the journal and the intent, in advance. */
  prepare(): void {
    const { journal, intent, items, remoteAttempt } = this.#components;
    journal?.open().catch(() => undefined);
    this.context.code.ensure(this.spec).catch(() => undefined);
    items.prepare();
    intent?.write().catch(() => undefined);
    remoteAttempt.prepare(items.pages?.first);
  }

  /**
   * Runs the part and returns its commit. If the store permanently rejects a request of the part, returns a commit that reports the part as
   * failed.
   * @throws StoppedError; RefusedError; Fault if the job has ended; NodeIncompatibleError if this node cannot run the job; NotStartedError
   * or WorkerExitedError if this machine cannot start workers.
   */
  async run(slot = 0, onDivided?: DivisionListener, held?: Slot): Promise<Commit> {
    const afterDivision: DivisionListener = (...division) => {
      this.#progress.restart(this.#attempt.beganMs);
      this.#components.intent?.narrow(this.assignment);
      onDivided?.(...division);
    };
    this.#attempt.slot = slot;
    this.#attempt.enter('fetch');
    try {
      // Without a local node, a part that misses the changes of the part before it could not fall back.
      const running = this.#runSteps(afterDivision, this.assignment.remoteUse === 'trial' ? held : undefined);
      const commit = await this.#attempt.locks.guard(running).finally(() => this.#components.remoteAttempt.end());
      return this.#attempt.addTiming(commit);
    } catch (thrown) {
      const cause = this.#explain(thrown);
      const error = (await this.#remotePart?.requestHint()) ?? cause;
      const commit = this.#stop.signal.aborted ? undefined : this.#attempt.part.toErrorCommit(error);
      if (commit !== undefined) return this.#attempt.addTiming(commit);
      throw error;
    } finally {
      this.#components.intent?.narrow();
    }
  }

  /** Opens the environment and the input, and runs the chain of runners in a worker. Needs no worker if an earlier attempt has left the results. */
  async #runSteps(onDivided: DivisionListener, slot: Slot | undefined): Promise<Commit> {
    const { context, spec, assignment } = this;
    const { remoteAttempt, items, journal } = this.#components;
    const { signal } = this.#stop;
    checkJobLimits(spec, context);
    const environment = await remoteAttempt.start();
    const intent = environment.remotePart === undefined ? this.#components.intent : undefined;
    if (isWidened(spec, assignment, context)) context.pools.stopIdle();
    const [recovered] = await withSpan('items-read', {}, () =>
      Promise.all([
        remoteAttempt.measure(Promise.resolve(environment.recover?.())),
        waitUnlessStopped(signal, context.code.ensure(spec)),
        items.pages?.waitForFirst(),
        environment.remotePart === undefined && journal?.open(),
        intent?.write(),
      ]),
    );
    throwIfStopped(signal);
    if (recovered !== undefined) return this.#attempt.part.toRecoveredCommit(recovered);
    const doubts = [...(spec.inDoubt ?? []), ...((await intent?.findInDoubt()) ?? [])];
    const inDoubt = assignment.kind === 'map' ? [...listRangeItems(doubts, assignment.to, assignment.from)] : [];
    if (inDoubt.length > 0) return this.#attempt.part.toInDoubtCommit(inDoubt);
    const aborted = assignment.kind === 'map' ? context.aborts.list(assignment) : [];
    if (aborted.length > 0) return this.#attempt.part.toAbortedCommit(aborted);
    return this.#runInWorker(environment, onDivided, slot);
  }

  async #runInWorker(
    environment: JobEnvironment,
    onDivided: DivisionListener,
    slot: Slot | undefined,
  ): Promise<Commit> {
    const { stopper, logging } = this.#components;
    const { signal } = this.#stop;
    this.#attempt.enter('start');
    const worker = await this.#acquireWorker(environment);
    stopper.setWorker(worker);
    const onBegun = (): void => this.#progress.start(this.context.clock.monotonic());
    const { commit, returning } = await logging.run({ environment, worker, slot, signal, onBegun, onDivided });
    if (returning !== undefined) slot?.free();
    await returning;
    return commit;
  }

  /** @throws the errors of `WorkerPools.acquire`. */
  #acquireWorker({ binding }: JobEnvironment): Promise<PooledWorker> {
    const { job, generation, slots = 1 } = this.assignment;
    const {
      language,
      options: { python, gpus },
    } = this.spec;
    const keepMs = getOpenInput(this.spec)?.idleMs;
    return this.context.pools.acquire({
      ...binding,
      language,
      job,
      generation,
      python,
      gpus,
      keepMs,
      share: Math.min(1, slots),
    });
  }

  /** Returns the first cause of an error. A command that runs once and has started cannot move, so a refusal by its remote node fails it. */
  #explain(thrown: unknown): unknown {
    const failure = this.#remotePart?.failure;
    if (!(failure instanceof NodeIncompatibleError) || this.preventStart().unstarted !== false)
      return failure ?? thrown;
    return new Fault('WORKSPACE_UNAVAILABLE', failure.message, { hint: failure.hint });
  }

  /** Returns the value for the outbox. First waits until the store has all output of a command, because the commit completes its job. */
  async finish(commit: Commit): Promise<FinishedAttempt> {
    const { command, logging } = this.#components;
    await waitUnlessStopped(this.#stop.signal, command?.waitUntilSent() ?? Promise.resolve());
    throwIfStopped(this.#stop.signal);
    return this.#attempt.finish(commit, logging.stored);
  }

  /** Must be called when the store has replied to the commit. Deletes the records that no later attempt needs. */
  close(isCommitted: boolean): Promise<void> | undefined {
    this.#remotePart?.close(isCommitted);
    void this.#components.intent?.close(isCommitted);
    return this.#components.journal?.close(isCommitted);
  }

  /** Returns the progress of the attempt, for heartbeats. */
  getProgress(): AttemptProgress {
    return {
      ...this.#progress.read(this.assignment, this.#components.releasing.worker, this.context.clock.monotonic()),
      ...(this.#attempt.locks.isUsed && { usesLocks: true }),
      ...this.describeRemoteProgress(),
    };
  }

  describeRemoteProgress(): ReturnType<RemoteAttempt['describe']> {
    return this.#components.remoteAttempt.describe();
  }

  /** Returns undefined while the attempt has no worker. */
  get working(): WorkingAttempt | undefined {
    const { spec, assignment } = this;
    const { worker } = this.#components.releasing;
    const { itemMs = 0 } = this.getProgress();
    return worker && { spec, assignment, worker, itemMs };
  }

  /** Cancels the worker and discards its output. Resolves when the worker has exited. */
  async stop(): Promise<void> {
    const { releasing, command, journal, intent } = this.#components;
    const { worker } = releasing;
    this.#stop.abort();
    this.#attempt.part.output.drop();
    if (command === undefined) {
      await worker?.cancel(this.assignment.kind === 'split' ? splitGraceMs : undefined);
      void intent?.close(false);
      return journal?.close(false);
    }
    await worker?.cancel(this.spec.command?.graceMs ?? graceMsDefault);
    await command.end();
    await command.abandon();
  }

  /** Discards a remote attempt, and resolves when its worker has exited. Returns undefined if the attempt must stay. */
  takeBack(): Promise<void> | undefined {
    return this.#components.remoteAttempt.discard() ? this.stop() : undefined;
  }

  /**
   * Starts no further item, and commits the finished ones after at most `graceMs`. Without `graceMs`, commits those that have arrived.
   * Returns false if the attempt has no such items, because it is a step or has not begun.
   */
  finishEarly(graceMs?: number): boolean {
    return this.#components.early.request(graceMs);
  }

  /** Makes a remote attempt give up soon if its file service has exited. */
  limitWait(): void {
    this.#remotePart?.limitWait();
  }

  /**
   * Ensures that a command that runs once does not start after this call. Must be called before the attempt is returned to the leader.
   * Returns `unstarted: false` if the command may have started already. For all other parts, returns an empty object.
   */
  preventStart(): { readonly unstarted?: boolean } {
    const { command } = this.#components;
    return command === undefined ? {} : { unstarted: command.preventStart() };
  }
}
