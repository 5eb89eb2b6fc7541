import { StoppedError, waitUnlessStopped } from '@das/store-client';
import { type Assignment, Fault, type JobSpec, getMode, graceMsDefault, recordedBytesMax } from '@das/contracts';
import {
  type EffectiveLimits,
  NodeIncompatibleError,
  type PooledWorker,
  type RunResult,
  combineLimits,
} from '@das/workers';
import type { Commit } from '@das/execution';
import { drainEventLoop } from '@das/sandbox';
import { createAttemptTraceparent, withSpan } from '@das/platform';
import { acquireWorker } from './parts/acquire-worker.js';
import { AttemptLogs, openOutputs } from './attempt-logs.js';
import type { AttemptContext } from './attempt-context.js';
import { EarlyFinish } from './early-finish.js';
import { CommandRun } from '../commands/command-run.js';
import type { ItemOutputs } from '../commands/item-outputs.js';
import { CopyAttempt, type Slot } from './parts/copy-attempt.js';
import { FolderWatch } from '../files/folder-watch.js';
import { checkJobLimits, competesForMemory, isWidened } from './job-limits.js';
import type { FinishedAttempt } from '../output/pending-commit.js';
import { StartPermits } from '../rate/start-times.js';
import type { WorkingAttempt } from '../running/running-items.js';
import { createObjectPages } from '../store/pages.js';
import { type AttemptJournal, createJournal } from './parts/attempt-journal.js';
import { createScriptObjects } from './parts/part-objects.js';
import { PartInput } from './parts/part-input.js';
import { PartAttempt } from './parts/part-attempt.js';
import { type DivisionListener, PartRecall } from './parts/part-recall.js';
import { type AttemptProgress, ProgressMeter } from './progress-meter.js';
import type { JobEnvironment } from '../environments/environment.js';
import { noMask } from '../variables/secret-mask.js';
import { toWork, watchFirstPage } from './work.js';
import { loadScript } from './load-script.js';
import { WorkerStopper } from './worker-stopper.js';

/** One attempt on this node, from reading its items to the reply of the store. After a recall, it is the attempt of the kept items. */
export class AttemptRun {
  readonly #stop = new AbortController();
  /**
   * Cancels the reads of the input and the lock requests that still wait. Aborted when the worker has finished or the attempt is stopped.
   */
  readonly #input = new AbortController();
  readonly #items: PartInput;
  readonly #recall: PartRecall;
  #onDivided: DivisionListener = () => undefined;
  #worker: PooledWorker | undefined;
  #outputs: ItemOutputs | undefined;
  readonly #progress = new ProgressMeter();
  #environment: JobEnvironment = { binding: {}, script: {}, mask: noMask };
  /** Resolves when the log lines of the attempt are stored. */
  #logged: Promise<void> | undefined;
  readonly copy: CopyAttempt;
  readonly #stopper: WorkerStopper;
  readonly #early: EarlyFinish;
  readonly #bounds: EffectiveLimits;
  /** Set if the attempt is a command that runs once. */
  readonly #command: CommandRun | undefined;
  /** Set if the attempt runs the items of a command with a workspace. It stays unopened on a copy. */
  readonly journal: AttemptJournal | undefined;

  constructor(
    private readonly context: AttemptContext,
    readonly spec: JobSpec,
    assignment: Assignment,
  ) {
    const { node, store, ledger, createId } = context;
    this.#command =
      spec.command?.once === true && assignment.kind === 'main'
        ? new CommandRun(context, assignment, spec.options.limits?.stepOutputBytes)
        : undefined;
    this.journal = createJournal(context, spec, assignment, this.#stop.signal);
    this.#bounds = combineLimits(spec.options.limits ?? {}, context.limits);
    const isWaiting = (): boolean => this.#environment.copy?.isWaiting === true;
    this.#stopper = new WorkerStopper(context.clock, spec.options.timeoutMs, this.#bounds.wallMs, isWaiting);
    const hasOtherEffects = (): boolean => this.#attempt.locks.isUsed || this.#outputs?.hasLiveOutput === true;
    this.copy = new CopyAttempt(context, spec, assignment, this.#stop.signal, hasOtherEffects);
    this.#early = new EarlyFinish(context.clock);
    this.#stop.signal.addEventListener('abort', () => this.#input.abort());
    const items = (this.#items = new PartInput(context, spec.input, assignment, this.#input.signal));
    const owner = { getWorker: () => this.#worker, signal: this.#input.signal, bounds: this.#bounds };
    const attempt = new PartAttempt(context, spec, assignment, {
      node,
      run: createId(),
      sandbox: getMode(spec) === 'sandbox' ? context.sandbox : undefined,
      store,
      ledger,
      objects: createScriptObjects(context, assignment, owner),
      starts: this.#early.withhold(new StartPermits(context.starts, assignment.job, this.#input.signal)),
      bounds: this.#bounds,
      competesForMemory: competesForMemory(this.#bounds, context.slots),
      hasAllSlots: (assignment.slots ?? 1) >= context.slots,
      signal: this.#stop.signal,
      inputSignal: this.#input.signal,
      command: this.#command,
      journal: this.journal,
      getOutputs: () => this.#outputs!,
      hideSecrets: (failure) => this.#environment.mask.hideInFailure(failure),
      onFinished: (item) => items.files?.removeFinished(item),
      findFileName: (item) => items.files?.findName(item),
      findItemText: (item) => (spec.command === undefined || items.hasFiles ? undefined : items.findText(item)),
      readLimitHits: () => this.#stopper.readLimitHits(),
      readFetchedBytes: () => this.#environment.copy?.fetchedBytes,
      onLimitReached: (limit) => this.#stopper.stop(limit),
    });
    this.#recall = new PartRecall(attempt, context.clock, this.#stop.signal);
  }

  get #attempt(): PartAttempt {
    return this.#recall.current;
  }

  get assignment(): Assignment {
    return this.#attempt.assignment;
  }

  /** Fetches the code and the first items, and opens the journal, in advance. */
  prepare(): void {
    this.journal?.open().catch(() => undefined);
    this.context.code.ensure(this.spec).catch(() => undefined);
    this.#items.prepare();
    this.copy.prepare(this.#items.pages?.first);
  }

  get isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  /** Returns the progress of the attempt, for heartbeats. */
  getProgress(): AttemptProgress {
    const progress = this.#progress.read(this.assignment, this.#worker, this.context.clock.monotonic());
    return { ...progress, ...(this.#attempt.locks.isUsed && { usesLocks: true }), ...this.copy.describe() };
  }

  /** Discards an attempt on a copy, and resolves when its worker has exited. Returns undefined if the attempt must stay. */
  takeBack(): Promise<void> | undefined {
    const mayOverlap = this.#worker !== undefined && (this.spec.options.itemsPerSlot ?? 1) > 1;
    return this.copy.discard(mayOverlap || this.getProgress().items > 0) ? this.stop() : undefined;
  }

  /** Returns undefined while the attempt has no worker. */
  get working(): WorkingAttempt | undefined {
    const { spec, assignment } = this;
    const { itemMs = 0 } = this.getProgress();
    return this.#worker && { spec, assignment, worker: this.#worker, mask: this.#environment.mask, itemMs };
  }

  /** Cancels the worker and discards its output. Resolves when the worker has exited. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#attempt.part.output.drop();
    if (this.#command === undefined) {
      await this.#worker?.cancel();
      return this.journal?.close(false);
    }
    await this.#worker?.cancel(this.spec.command?.graceMs ?? graceMsDefault);
    await this.#command.end();
    await this.#command.abandon();
  }

  /**
   * Starts no further item, and commits the finished ones after at most `graceMs`. Without `graceMs`, commits those that have arrived.
   * Returns false if the attempt has no such items, because it is a step or has not begun.
   */
  finishEarly(graceMs?: number): boolean {
    return this.#early.request(graceMs);
  }

  /**
   * Ensures that a command that runs once does not start after this call. Must be called before the attempt is returned to the leader.
   * Returns `unstarted: false` if the command may have started already. For all other parts, returns an empty object.
   */
  preventStart(): { readonly unstarted?: boolean } {
    return this.#command === undefined ? {} : { unstarted: this.#command.preventStart() };
  }

  /**
   * Runs the part and returns its commit. If the store permanently rejects a request of the part, returns a commit that reports the part as
   * failed.
   * @throws StoppedError; RefusedError; Fault if the job has ended; NodeIncompatibleError if this node cannot run the job; NotStartedError
   * or WorkerExitedError if this machine cannot start workers.
   */
  async run(slot = 0, onDivided = this.#onDivided, held?: Slot): Promise<Commit> {
    this.#attempt.slot = slot;
    this.#onDivided = (...division) => {
      this.#progress.restart(this.#attempt.beganMs);
      onDivided(...division);
    };
    this.#attempt.enter('fetch');
    try {
      const commit = await this.#attempt.locks.guard(this.#runAll(held)).finally(() => this.copy.end());
      return this.#attempt.addTiming(commit);
    } catch (thrown) {
      const error = this.#explain(thrown);
      const commit = this.isStopped ? undefined : this.#attempt.part.toErrorCommit(error);
      if (commit !== undefined) return this.#attempt.addTiming(commit);
      await this.#environment.copy?.noteRefusal();
      throw error;
    }
  }

  /** Returns the value for the outbox. First waits until the store has all output of a command, because the commit completes its job. */
  async finish(commit: Commit): Promise<FinishedAttempt> {
    await waitUnlessStopped(this.#stop.signal, this.#command?.waitUntilSent() ?? Promise.resolve());
    this.#check();
    return this.#attempt.finish(commit, this.#logged);
  }

  /** Must be called when the store has replied to the commit. Deletes the records that no later attempt needs. */
  close(isCommitted: boolean): Promise<void> | undefined {
    this.#environment.copy?.close(isCommitted);
    return this.journal?.close(isCommitted);
  }

  /** Returns the first cause of an error. A command that runs once and has started cannot move, so a refusal of its copy fails it. */
  #explain(thrown: unknown): unknown {
    const failure = this.#environment.copy?.failure;
    if (!(failure instanceof NodeIncompatibleError) || this.preventStart().unstarted !== false)
      return failure ?? thrown;
    return new Fault('WORKSPACE_UNAVAILABLE', failure.message, { hint: failure.hint });
  }

  async #runAll(slot: Slot | undefined): Promise<Commit> {
    checkJobLimits(this.spec, this.context);
    this.#environment = await this.copy.start(slot);
    if (isWidened(this.spec, this.assignment, this.context)) this.context.pools.stopIdle();
    const [recovered] = await withSpan('items-read', {}, () =>
      Promise.all([
        this.copy.measure(Promise.resolve(this.#environment.recover?.())),
        waitUnlessStopped(this.#stop.signal, this.context.code.ensure(this.spec)),
        this.#items.pages?.waitForFirst(),
        this.#environment.copy === undefined && this.journal?.open(),
      ]),
    );
    this.#check();
    if (recovered !== undefined) return this.#attempt.part.toRecoveredCommit(recovered);
    return this.#runInWorker().then((commit) => this.copy.awaitReturn().then(() => commit));
  }

  async #runInWorker(): Promise<Commit> {
    const [{ options }, { copy }] = [this.spec, this.#environment];
    this.#attempt.enter('start');
    const worker = await acquireWorker(this.context.pools, this.spec, this.assignment, this.#environment);
    const logs = new AttemptLogs(this.context, this.assignment, this.#bounds, this.#environment.mask);
    worker.onPrint = logs.hear;
    this.#outputs = openOutputs(this.context, this.spec, {
      logs,
      slot: this.assignment.jobSlot,
      logBytesMax: this.#bounds.logBytes,
      mask: this.#environment.mask,
      findItemText: this.#items.findText,
      onLost: (item) => this.#stopper.stop('disk', item),
    });
    worker.items = this.assignment;
    this.#stopper.setWorker((this.#worker = worker));
    try {
      this.#check();
      if (copy !== undefined) this.#attempt.part.output.keepRows(recordedBytesMax);
      await copy?.begin(worker);
      const commit = await withSpan('worker-run', {}, () => this.#runIn(worker));
      await this.copy.complete(commit, worker, () => this.#attempt.readRows());
      await drainEventLoop();
      if (this.#early.isRequested) await this.#early.end(worker, options.halt?.startsWith('soon') === true);
      else if (worker.loaded && this.#command === undefined) this.context.pools.release(worker);
      else worker.kill();
      await this.#command?.end();
      return commit;
    } catch (error) {
      if (this.#early.isRequested) await worker.cancel();
      else worker.kill();
      // The commit that reports the error waits for the end of the command. Otherwise, `stop` terminates it.
      if (!this.isStopped) await this.#command?.end();
      throw error;
    } finally {
      this.#worker = undefined;
      // Without a reason, each part would create an exception with a stack trace.
      this.#input.abort(null);
      this.#outputs.close();
      this.#logged = logs.finish();
    }
  }

  async #runIn(worker: PooledWorker): Promise<Commit> {
    this.#progress.start(this.context.clock.monotonic());
    if (!worker.loaded) {
      void worker.gone.then(new FolderWatch(worker, this.#bounds, this.context.clock).start());
      const failed = await loadScript(this.context, this.spec, worker, {
        part: this.#attempt.part,
        environment: this.#environment,
        bounds: this.#bounds,
        stopper: this.#stopper,
        signal: this.#stop.signal,
      });
      if (failed !== undefined) return failed;
    }
    if (this.#command?.start(worker, this.#environment.mask) === false) return this.#attempt.part.toLostCommit();
    this.#attempt.beganMs = this.context.clock.monotonic();
    const attributes = { pid: worker.process.pid, 'das.part': this.assignment.part };
    const end = await withSpan(`worker.${this.assignment.kind}`, { attributes }, () => this.#work(worker));
    const busyMs = this.context.clock.monotonic() - this.#attempt.beganMs;
    // Read the position first, because `readLimitHits` waits until the worker's processes have ended. By then, the position may be lost.
    const { startedUpTo, ...position } = worker.runtime.readPosition();
    const item = this.#stopper.item ?? position.item;
    if (end.kind === 'fatal' || (end.kind === 'ended' && end.isSpent === true)) worker.loaded = false;
    else if (end.kind === 'ended') this.journal?.markReported();
    const memory = end.kind === 'gone' && (await this.#stopper.readLimitHits()).memory;
    const isCut = this.#items.files?.isCut === true;
    const stop = { reason: this.#stopper.reason, isStopped: this.#early.isRequested };
    const commit = await this.#attempt.part.toCommit(end, { busyMs, item, startedUpTo, memory, isCut, ...stop });
    return this.#attempt.addFiles(commit, worker, end.kind === 'ended' ? end.left : undefined);
  }

  async #work(worker: PooledWorker): Promise<RunResult> {
    const pages = await this.#items.open(worker, (stored) => this.#environment.copy?.watchItems(stored) ?? stored);
    const { stdin } = this.spec.command ?? {};
    const work = toWork(this.spec, this.assignment, {
      journal: this.#environment.copy === undefined ? await this.journal?.handOver(worker.gone) : undefined,
      store: this.context.store,
      signal: this.#input.signal,
      pages: watchFirstPage(pages, (isRead) => this.#attempt.enter(isRead ? 'run' : 'fetch')),
      traceparent: createAttemptTraceparent(this.spec.traceparent, this.assignment),
      stdin: stdin === undefined ? undefined : createObjectPages(this.context.objects.read(stdin)),
    });
    const cancel = this.#stopper.watchRun(worker, work);
    this.#attempt.enter('run');
    try {
      this.#check();
      if (work.kind === 'map') this.#early.open(worker.runtime);
      const end = await this.#recall.run(worker, work, this.#onDivided);
      this.#check();
      return end;
    } finally {
      this.#early.close();
      this.#attempt.enter();
      cancel();
      void this.#items.files?.close();
    }
  }

  #check(): void {
    if (this.isStopped) throw new StoppedError();
  }
}
