import type { Assignment, CommitRequest, ItemFailure } from '@das/contracts';
import type { ReportedResults } from '@das/environments';
import { type AttemptPhase, type Commit, type CommitResult, type FilledRow, PhaseTimer } from '@das/executor-core';
import type { Clock } from '@das/kernel';
import { createAttemptTraceparent, findTraceId } from '@das/platform';
import type { LockClient } from '@das/store-client';
import type { PooledWorker } from '@das/workers';
import { sendUntilReply } from '../../output/commit-sender.js';
import type { FinishedAttempt, PendingCommit } from '../../output/pending-commit.js';
import { AttemptLocks } from './attempt-locks.js';
import type { PartContext } from './part-context.js';
import { type FileServices, PartFiles } from './part-files.js';
import { PartSink, type SinkTargets } from './part-sink.js';

export interface ResultServices extends FileServices, SinkTargets {
  readonly clock: Clock;
  readonly locks: LockClient;
  readonly onCommit: (request: CommitRequest) => void;
}

/** Collects what one commit contains: the output that the {@link sink} receives from the worker, its files, and the durations. */
export class PartResults implements ReportedResults {
  readonly context: PartContext;
  readonly sink: PartSink;
  slot = 0;
  /** The time at which the worker began the first item. */
  beganMs = 0;
  #phases: PhaseTimer;

  constructor(
    private readonly services: ResultServices,
    context: Omit<PartContext, 'locks'>,
  ) {
    const locks = new AttemptLocks(services.locks, context.workers.node, context.assignment, context.input.signal);
    this.context = { ...context, locks };
    this.sink = new PartSink(this.context, services);
    this.#phases = new PhaseTimer(services.clock.monotonic());
  }

  /** Returns the results of the kept items. They run in the same slot, and get the time that {@link addRecallTiming} has left to them. */
  continueWith(kept: Assignment, sinceMs: number): PartResults {
    const next = new PartResults(this.services, { ...this.context, assignment: kept, isKept: true });
    next.slot = this.slot;
    next.beganMs = this.#phases.hasEnded ? sinceMs : this.beganMs;
    next.#phases = this.#phases.hasEnded ? new PhaseTimer(sinceMs, 'run') : this.#phases;
    return next;
  }

  /** Begins the next phase. Without `phase`, ends the measurement. */
  enter(phase?: AttemptPhase): void {
    this.#phases.enter(phase, this.services.clock.monotonic());
  }

  /** Ends the measurement of the phases, and adds their durations to the commit. */
  addTiming(commit: Commit): Commit {
    this.enter();
    const fetchedBytes = this.context.run.setup.hooks?.readFetchedBytes?.();
    const timing = {
      slot: this.slot,
      phases: this.#phases.read(),
      ...(fetchedBytes !== undefined && { fetchedBytes }),
    };
    return {
      ...commit,
      request: { ...commit.request, timing, ...(this.context.spec.options.hosts && { hasHosts: true }) },
    };
  }

  /**
   * Adds the durations until `sinceMs`, when the kept items began. If no item has ended, the commit gets no durations. The measurement then
   * continues for the kept items, and a timeline shows one attempt.
   */
  addRecallTiming(commit: Commit, sinceMs: number): Commit {
    const { done, failures } = commit.request;
    if (done.length + failures.length === 0) return commit;
    this.#phases.enter(undefined, sinceMs);
    return this.addTiming(commit);
  }

  /** Adds the files of the finished items to the output, see {@link PartFiles.complete}. */
  addFiles(commit: Commit, worker: PooledWorker, left?: string): Promise<Commit> {
    return new PartFiles(this.services, this.context, this.sink).complete(commit, worker, left);
  }

  get receivedUpTo(): number {
    return this.sink.next;
  }

  get failures(): readonly ItemFailure[] {
    return this.sink.failures;
  }

  keepRows(bytesMax: number): void {
    this.sink.output.keepRows(bytesMax);
  }

  async readRows(): Promise<readonly FilledRow[] | undefined> {
    await this.services.fileSpool.send(this.context.assignment, this.context.signal);
    return this.sink.output.readKeptRows();
  }

  /** Closes the output. The commit waits for `logged`, so that the log is complete when the job ends. */
  finish({ request, keepsOutput, items }: Commit, logged?: Promise<void>): FinishedAttempt {
    const { assignment, spec, signal } = this.context;
    const { output } = this.sink;
    this.services.onCommit(request);
    const head = {
      assignment,
      request: findTraceId(spec.traceparent) === undefined ? request : { ...request, isTraced: true },
      items,
      traceparent: createAttemptTraceparent(spec.traceparent, assignment),
    };
    // The store itself ignores the staged rows of an item that has failed after its result.
    const failed = new Set(request.failures.map(({ item }) => item));
    const isKept = ({ row }: FilledRow): boolean => !failed.has(row.from);
    const read = (): PendingCommit => {
      const left = keepsOutput ? output.getUnstagedRows().filter(isKept) : [];
      return { ...head, rows: left.map(({ row }) => row), raw: left.flatMap(({ chunks }) => chunks) };
    };
    const staging = Promise.resolve(keepsOutput ? output.finish() : undefined).finally(() => logged);
    // The sender handles a rejection, but only after it has sent the files.
    staging.catch(() => undefined);
    return { assignment, read, staging, signal, release: () => output.drop() };
  }

  /** Sends a commit that divides the part. It never goes to disk, because the worker waits for the reply. */
  divide(commit: Commit): Promise<CommitResult> {
    return sendUntilReply(this.services.store, this.services.fileSpool, this.finish(commit));
  }
}
