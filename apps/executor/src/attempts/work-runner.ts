import type { Commit } from '@das/executor-core';
import type { Clock } from '@das/kernel';
import { withSpan } from '@das/platform';
import type { Exit } from '@das/sandbox';
import type { RunResult, Work } from '@das/workers';
import type { CommandRun } from '../commands/command-run.js';
import type { EarlyFinish } from './early-finish.js';
import type { AttemptIntent } from './parts/attempt-intent.js';
import type { AttemptJournal } from './parts/attempt-journal.js';
import type { PartInput } from './parts/part-input.js';
import type { PartRecall } from './parts/part-recall.js';
import { type RunRequest, type Runner, throwIfStopped } from './runner.js';
import type { WorkerStopper } from './worker-stopper.js';

/** Time by which the SIGTERM of a node can follow that of its worker (ms). */
const shutdownLagMs = 1_000;

interface WorkContext {
  readonly clock: Clock;
  readonly recall: PartRecall;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  readonly items: Pick<PartInput, 'files'>;
  readonly journal: Pick<AttemptJournal, 'markReported'> | undefined;
  readonly intent: Pick<AttemptIntent, 'markWorker'> | undefined;
  /** Whether other parts of the job can run on remote nodes, which read no journal. */
  readonly mayRunRemotely: boolean;
  readonly command: Pick<CommandRun, 'start'> | undefined;
}

/** The innermost runner. Gives the part to a worker that has loaded its script, and converts the end of the run to a commit. */
export class WorkRunner implements Runner {
  constructor(
    private readonly openWork: (request: RunRequest) => Promise<Work>,
    private readonly context: WorkContext,
  ) {}

  async run(request: RunRequest): Promise<Commit> {
    const { clock, recall, stopper, early, items, journal, intent, command } = this.context;
    const { worker, environment } = request;
    if (command?.start(worker, environment.mask) === false) return recall.current.part.toLostCommit();
    intent?.markWorker('working');
    recall.current.beganMs = clock.monotonic();
    const { kind, part } = recall.current.assignment;
    const attributes = { pid: worker.process.pid, 'das.part': part };
    const end = await withSpan(`worker.${kind}`, { attributes }, () => this.#runWithinLimits(request));
    const attempt = recall.current;
    const busyMs = clock.monotonic() - attempt.beganMs;
    // Read the position first, because `readLimitHits` waits until the worker's processes have ended. By then, the position may be lost.
    const { startedUpTo, ...position } = worker.runtime.readPosition();
    const item = stopper.item ?? position.item;
    if (end.kind === 'fatal' || ('isSpent' in end && end.isSpent === true)) worker.loaded = false;
    else if (end.kind === 'ended') {
      journal?.markReported();
      intent?.markWorker('reported');
    }
    const diedInShutdown = end.kind === 'gone' && (await this.#isShutdown(end.exit, request.signal));
    const memory = end.kind === 'gone' && (await stopper.readLimitHits()).memory;
    const isCut = items.files?.isCut === true;
    const stop = { reason: stopper.reason, finishesEarly: early.isRequested, diedInShutdown, isCut };
    const commit = await attempt.part.toCommit(end, { busyMs, item, startedUpTo, memory, ...stop });
    const isInterrupted = end.kind === 'gone' || (end.kind === 'ended' && end.isSpent === true);
    const pinsRest =
      isInterrupted && journal !== undefined && this.context.mayRunRemotely && environment.remotePart === undefined;
    const pinned = pinsRest ? { ...commit, request: { ...commit.request, pinsRest } } : commit;
    return attempt.addFiles(pinned, worker, end.kind === 'ended' ? end.left : undefined);
  }

  /** Slurm and systemd signal all processes, one after the other. A worker that dies of this has not crashed. @throws StoppedError. */
  async #isShutdown(exit: Exit, signal: AbortSignal): Promise<boolean> {
    const { stopper, early } = this.context;
    if (exit.signal !== 'SIGTERM' || stopper.reason !== undefined) return false;
    const isRequested = await early.waitForRequest(shutdownLagMs);
    throwIfStopped(signal);
    return isRequested;
  }

  async #runWithinLimits(request: RunRequest): Promise<RunResult> {
    const { recall, stopper, early, items } = this.context;
    const { worker, signal, onDivided } = request;
    const work = await this.openWork(request);
    const cancel = stopper.watchRun(worker, work);
    recall.current.enter('run');
    try {
      throwIfStopped(signal);
      if (work.kind === 'map') early.open(worker.runtime, work.overlap !== undefined);
      const running = recall.run(worker, work, onDivided);
      const end = await (work.kind === 'split' ? stopper.guardSplit(worker, running) : running);
      throwIfStopped(signal);
      return end;
    } finally {
      early.close();
      recall.current.enter();
      cancel();
      void items.files?.close();
    }
  }
}
