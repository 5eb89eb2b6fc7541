import { type Assignment, findTimeSlice } from '@das/contracts';
import { type Commit, type CommitResult, blockedMs, findKeptAttempt } from '@das/executor-core';
import type { Cancel, Clock } from '@das/kernel';
import { StoppedError } from '@das/store-client';
import type { PooledWorker, RunResult, RuntimeWorker, WorkSink, WorkerPosition } from '@das/workers';
import { toRecallCommit } from './part-commits.js';
import type { PartResults } from './part-results.js';
import type { PartSink } from './part-sink.js';

/** Receives the reply to a commit that divides a running part. Without `kept`, no attempt continues, and the run must be stopped. */
export type DivisionListener = (divided: Assignment, result: CommitResult, kept: Assignment | undefined) => void;

/** Divides a running part if an item blocks it. The worker does not notice that its attempt changes. */
export class PartRecall {
  /** Set from the start of a division until the kept items have their attempt. Stays set if the division fails. */
  #dividing: Promise<void> | undefined;

  constructor(
    /** The results to which the output of the worker belongs now. */
    public current: PartResults,
    private readonly clock: Clock,
    private readonly signal: AbortSignal,
  ) {}

  get isDividing(): boolean {
    return this.#dividing !== undefined;
  }

  /** Calls `run` with the sink for the worker. Resolves when no division is in progress. Also rejects with the errors of a dividing commit. */
  async watch(
    worker: PooledWorker,
    onDivided: DivisionListener,
    run: (sink: WorkSink) => Promise<RunResult>,
  ): Promise<RunResult> {
    const { from, to, remoteUse } = this.current.context.assignment;
    const timeSlice = findTimeSlice(this.current.context.assignment);
    // The files of a remote part return only when the part ends, so no earlier commit may contain its items.
    if (timeSlice === undefined || to - from === 1 || remoteUse !== undefined) return run(this.current.sink);
    const cancel = watchSlice(worker.runtime, this.clock, timeSlice.runMs, (blockage) =>
      this.#onBlocked(worker, blockage, onDivided),
    );
    const end = await run(this.#createSink()).finally(cancel);
    await this.#dividing;
    return end;
  }

  #onBlocked(worker: PooledWorker, blockage: BlockedWorker, onDivided: DivisionListener): void {
    const { context, beganMs } = this.current;
    // The locks of an attempt end with its commit, although the item that holds them would continue.
    if (this.#dividing !== undefined || context.locks.isUsed) return;
    if (this.current.sink.next === context.assignment.from && blockage.begunUpTo >= context.assignment.to) return;
    worker.runtime.haltPart();
    const sinceMs = Math.max(beganMs, blockage.sinceMs);
    const commit = toRecallCommit(
      this.current,
      findStartedEnd(worker.runtime.readPosition()),
      sinceMs - beganMs,
      this.clock.monotonic() - beganMs,
    );
    if (commit === undefined) return;
    this.#dividing = this.#divide(commit, worker, sinceMs, onDivided);
    this.#dividing.catch(() => worker.kill());
  }

  async #divide(commit: Commit, worker: PooledWorker, sinceMs: number, onDivided: DivisionListener): Promise<void> {
    const divided = this.current;
    const result = await divided.divide(divided.addRecallTiming(await divided.addFiles(commit, worker), sinceMs));
    if (this.signal.aborted) throw new StoppedError();
    const kept = findKeptAttempt(divided.context.assignment, result);
    if (kept !== undefined) {
      this.current = divided.continueWith(kept, sinceMs);
      this.#dividing = undefined;
    }
    onDivided(divided.context.assignment, result, kept);
    if (kept === undefined) throw new StoppedError();
  }

  /** Returns a sink that passes everything to the current attempt. During a division, the worker waits until the next attempt exists. */
  #createSink(): WorkSink {
    const pass = <T>(call: (part: PartSink) => T | Promise<T>): T | Promise<T> =>
      this.#dividing === undefined ? call(this.current.sink) : this.#dividing.then(() => call(this.current.sink));
    return {
      addResults: (items, lines) => pass((part) => part.addResults(items, lines)),
      addPairs: (items, buckets) => pass((part) => part.addPairs(items, buckets)),
      addOutput: (item, stream, bytes) => this.current.sink.addOutput(item, stream, bytes),
      addSuccess: (ending) => pass((part) => part.addSuccess(ending)),
      addFailure: (item, failure) => pass((part) => part.addFailure(item, failure)),
      lock: async (call) => pass((part) => part.lock(call)),
      addLines: (lines) => this.current.sink.addLines(lines),
      addBlock: (head, lines) => this.current.sink.addBlock(head, lines),
      waitForStart: () => this.current.sink.waitForStart(),
      addBytes: (bytes) => this.current.sink.addBytes(bytes),
      requestObject: (call) => this.current.sink.requestObject(call),
    };
  }
}

const findStartedEnd = ({ item = 0, startedUpTo = item + 1 }: WorkerPosition): number => startedUpTo;

/** Returns the interval of the checks of a time slice (ms). With 500 ms, they share their wake-ups with the heartbeats. */
const chooseCheckMs = (runMs: number): number => (runMs > 2_000 ? 500 : 100);

/** A worker whose time slice has ended, and which has not moved for {@link blockedMs}. */
export interface BlockedWorker {
  /** The end of the items that the worker has begun. */
  readonly begunUpTo: number;
  /** The time of the last check before the worker's last move. So no time of the blocking item counts for the items before it. */
  readonly sinceMs: number;
}

/**
 * Calls `onBlocked` regularly while an item blocks the worker after its time slice of `runMs`. Must be called before the worker gets the
 * part. The slice counts from the time at which the worker shows that it has begun, so it never ends earlier here than in the worker.
 */
export function watchSlice(
  worker: Pick<RuntimeWorker, 'readPosition' | 'waitsForUs'>,
  clock: Clock,
  runMs: number,
  onBlocked: (blockage: BlockedWorker) => void,
): Cancel {
  const checkMs = chooseCheckMs(runMs);
  const before = worker.readPosition().counter;
  let last: ReturnType<RuntimeWorker['readPosition']> | undefined;
  let sliceEndMs: number | undefined;
  let sinceMs = 0;
  return clock.callEvery(checkMs, () => {
    const nowMs = clock.monotonic();
    const position = worker.readPosition();
    const { item, counter, startedUpTo } = position;
    if (counter === before || item === undefined) return;
    sliceEndMs ??= clock.monotonic() + runMs;
    // A worker that takes several items at once still starts the items whose input or permit it has requested.
    const mayStart = startedUpTo !== undefined && worker.waitsForUs;
    if (mayStart || item !== last?.item || startedUpTo !== last.startedUpTo) sinceMs = nowMs;
    last = position;
    if (nowMs >= sliceEndMs && nowMs - sinceMs >= blockedMs)
      onBlocked({ begunUpTo: findStartedEnd(position), sinceMs: sinceMs - checkMs });
  });
}
