import { graceMsDefault } from '@das/contracts';
import { type WorkerSetup, noMask } from '@das/environments';
import type { Commit } from '@das/executor-core';
import { withSpan } from '@das/platform';
import { type Exit, drainEventLoop } from '@das/sandbox';
import { throwIfStopped } from '@das/store-client';
import {
  type EffectiveLimits,
  type PooledWorker,
  type RunResult,
  type ScriptFailure,
  combineLimits,
} from '@das/workers';
import { createLostFailure } from '../commands/command-failures.js';
import type { AttemptServices } from './attempt-services.js';
import { failJob } from './parts/commit-request.js';
import { PartCheckpoints } from './parts/part-checkpoints.js';
import { toRunCommit } from './parts/part-commits.js';
import type { AttemptTask } from './parts/part-context.js';
import type { DivisionListener, PartRecall } from './parts/part-recall.js';
import type { PartResults } from './parts/part-results.js';
import { EarlyFinish } from './stopping/early-finish.js';
import { WorkerStopper, splitGraceMs } from './stopping/worker-stopper.js';
import type { WorkerLog } from './worker-logs.js';
import { isExceeded, toBinding } from './worker-rules.js';

interface RunListener {
  /** Called when the worker begins with the import or the part. */
  readonly onBegun: () => void;
  readonly onDivided: DivisionListener;
}

/** The time in which an attempt has a worker: it acquires one, lets it import the script and run the items, and releases it. */
export class WorkerRun {
  /** The limits of the job, within the limits of the node. */
  readonly bounds: EffectiveLimits;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  /** Comes from the environment, when that is open. */
  setup: WorkerSetup = { binding: {}, script: {}, mask: noMask };
  /** Undefined before and after the run. */
  worker: PooledWorker | undefined;
  /** Undefined before the run. */
  log: WorkerLog | undefined;
  /** Another job has used the worker, and can have left something in it. */
  hasReusedWorker = false;
  /** The worker has got the items or the step. */
  hasBegun = false;
  #hasExceededLimit = false;

  constructor(
    private readonly services: Pick<AttemptServices, 'clock' | 'workers' | 'scripts' | 'logs' | 'contact'>,
    private readonly task: AttemptTask,
  ) {
    const { limits = {}, timeoutMs, halt } = task.spec.options;
    const isWaiting = (): boolean => this.setup.binding.isWaiting?.() === true;
    this.bounds = combineLimits(limits, services.workers.limits);
    this.stopper = new WorkerStopper(services.clock, timeoutMs, this.bounds.wallMs, isWaiting);
    this.early = new EarlyFinish(services.clock, halt?.startsWith('soon'));
  }

  /** Returns the commit of the part. @throws the errors of `WorkerPools.acquire` and of {@link toRunCommit}. */
  async run(recall: PartRecall, listener: RunListener): Promise<Commit> {
    recall.current.enter('start');
    const worker = await this.services.workers.pools.acquire(toBinding(this.task, this.setup, this.services.logs));
    this.hasReusedWorker = worker.isReused;
    this.#releaseIfStopped(worker);
    // The log stays open until the worker is released, because a command can print until it has ended.
    this.log = this.services.logs.open(worker, this.task, this);
    const commit = await this.#hold(worker, () => this.#use(worker, recall, listener)).finally(this.log.close);
    await this.setup.hooks?.afterRelease?.();
    return commit;
  }

  /** Resolves when the worker has exited. A `split` and a command get time to clean up. */
  async cancel(): Promise<void> {
    const { spec, assignment, command } = this.task;
    if (command === undefined) return this.worker?.cancel(assignment.kind === 'split' ? splitGraceMs : undefined);
    await this.worker?.cancel(spec.command?.graceMs ?? graceMsDefault);
    await command.end();
    await command.abandon();
  }

  /** Must be called for each failure that the worker reports itself. */
  noteFailure(failure: ScriptFailure): void {
    this.#hasExceededLimit ||= isExceeded(failure);
  }

  /** A warm worker that has not begun the part can still serve other jobs. @throws StoppedError. */
  #releaseIfStopped(worker: PooledWorker): void {
    if (!this.task.signal.aborted || !worker.isReused) return;
    this.services.workers.pools.release(worker);
    throwIfStopped(this.task.signal);
  }

  /** Holds the worker while `use` runs. Afterwards, the worker returns to its pool, or stops if it cannot run another part. */
  async #hold(worker: PooledWorker, use: () => Promise<Commit>): Promise<Commit> {
    const { assignment, signal, input, command } = this.task;
    this.worker = worker;
    this.stopper.setWorker(worker);
    worker.items = assignment;
    try {
      throwIfStopped(signal);
      const commit = await use();
      await drainEventLoop();
      if (this.early.isRequested) await this.early.end(worker);
      else await this.#release(worker);
      await command?.end();
      return commit;
    } catch (error) {
      if (this.early.isRequested) await worker.cancel();
      else worker.kill();
      // The commit that reports the error waits for the end of the command. Otherwise, `cancel` terminates it.
      if (!signal.aborted) await command?.end();
      throw error;
    } finally {
      this.worker = undefined;
      input.close();
    }
  }

  async #release(worker: PooledWorker): Promise<void> {
    const { spec, command } = this.task;
    if (command !== undefined) return worker.kill();
    if (!worker.loaded) {
      // An item that was given up can still run, and its retry must not start next to it.
      worker.kill();
      return void (await worker.gone);
    }
    if (spec.workerKey === undefined) return this.services.workers.pools.release(worker);
    // From now on, the worker can belong to another job, which nothing of this attempt may stop.
    this.stopper.setWorker(undefined);
    if (this.#hasExceededLimit) worker.retire();
    else this.services.workers.pools.release(worker);
  }

  async #use(worker: PooledWorker, recall: PartRecall, listener: RunListener): Promise<Commit> {
    const { hooks } = this.setup;
    await hooks?.begin?.(worker);
    const { commit, end } = await withSpan('worker-run', {}, () => this.#importAndRun(worker, recall, listener));
    return (await hooks?.complete?.(commit, worker, end)) ?? commit;
  }

  async #importAndRun(
    worker: PooledWorker,
    recall: PartRecall,
    { onBegun, onDivided }: RunListener,
  ): Promise<{ commit: Commit; end?: RunResult }> {
    const { scripts, clock } = this.services;
    const { context } = recall.current;
    const { assignment, command, workers } = context;
    onBegun();
    const failed = worker.loaded ? undefined : await scripts.load(worker, context);
    if (failed !== undefined) return { commit: failed };
    await this.services.contact.confirm(context);
    // A command that may have started in an earlier run must not run a second time.
    if (command?.start(worker, this.setup.mask) === false)
      return { commit: failJob(context, createLostFailure(workers.node)) };
    recall.current.beganMs = clock.monotonic();
    const attributes = { pid: worker.process.pid, 'das.part': assignment.part };
    const runItems = () => this.#runItems(worker, recall, onDivided);
    // A `split` returns no files, and waits for the end of its folder if it is stopped.
    const release =
      context.spec.options.outputFiles === true && assignment.kind !== 'split' ? worker.keepFolder() : undefined;
    try {
      const end = await withSpan(`worker.${assignment.kind}`, { attributes }, runItems);
      return { commit: await this.#toCommit(worker, recall.current, end), end };
    } finally {
      release?.();
    }
  }

  /** Gives the items to the worker, and watches the time limits while it sends their results to the sink. */
  async #runItems(worker: PooledWorker, recall: PartRecall, onDivided: DivisionListener): Promise<RunResult> {
    const { input, signal, assignment, mayHaveEffects } = this.task;
    // A remote item can begin to use the network at any time.
    const isCareful = assignment.remoteUse !== undefined || mayHaveEffects();
    const work = await input.openWork(worker, this.setup.hooks, isCareful, (phase) => recall.current.enter(phase));
    const cancels = [this.stopper.watchRun(worker, work)];
    recall.current.enter('run');
    try {
      throwIfStopped(signal);
      if (work.kind === 'map') this.early.open(worker.runtime, work.overlap !== undefined);
      this.hasBegun = true;
      const running = recall.watch(worker, onDivided, (sink) => worker.runtime.run(work, sink));
      // A journal has each finished item already.
      if (work.kind === 'map' && work.journal === undefined && assignment.to - assignment.from > 1)
        cancels.push(new PartCheckpoints(worker.runtime, recall, this.services.clock, this.services.contact).watch());
      const end = await (work.kind === 'split' ? this.stopper.guardSplit(worker, running) : running);
      throwIfStopped(signal);
      return end;
    } finally {
      this.early.close();
      recall.current.enter();
      for (const cancel of cancels) cancel();
      void input.files?.close();
    }
  }

  async #toCommit(worker: PooledWorker, results: PartResults, end: RunResult): Promise<Commit> {
    const { stopper, early } = this;
    const busyMs = this.services.clock.monotonic() - results.beganMs;
    // Read the position first, because `readLimitHits` waits until the worker's processes have ended. By then, the position may be lost.
    const suspect = stopper.findSuspect(worker.runtime.readPosition());
    const begunUpTo = worker.runtime.readBegunEnd();
    if (results.context.assignment.kind === 'map') this.hasBegun = begunUpTo > results.context.assignment.from;
    if (end.kind === 'fatal' || ('isSpent' in end && end.isSpent === true)) worker.loaded = false;
    const diedInShutdown = end.kind === 'gone' && (await this.#isShutdown(end.exit));
    const memory = end.kind === 'gone' && (await stopper.readLimitHits()).memory;
    const isCut = this.task.input.files?.isCut === true;
    const stop = { reason: stopper.reason, finishesEarly: early.isRequested, diedInShutdown, isCut };
    const commit = await toRunCommit(results, end, { busyMs, suspect, begunUpTo, memory, ...stop });
    return results.addFiles(commit, worker, end.kind === 'ended' ? end.left : undefined);
  }

  /** @throws StoppedError. */
  async #isShutdown(exit: Exit): Promise<boolean> {
    if (exit.signal !== 'SIGTERM' || this.stopper.reason !== undefined) return false;
    const isShutdown = await this.early.isShutdown(exit);
    throwIfStopped(this.task.signal);
    return isShutdown;
  }
}
