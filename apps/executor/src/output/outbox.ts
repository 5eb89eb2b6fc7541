import { type StoreClient, isTransient, RefusedError } from '@das/store-client';
import type { Assignment } from '@das/contracts';
import {
  type AttemptKey,
  type FolderSpool,
  type SpoolBounds,
  type SpoolEffect,
  type SpoolEvent,
  type SpoolState,
  type SpoolTarget,
  type AttemptReport,
  isSpooled,
  isWritePending,
  createSpool,
  stepSpool,
  findSpoolTrouble,
  countSpooledBytes,
  countSpooledFiles,
  toAttemptKey,
  toAttemptReport,
} from '@das/executor-core';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import { type Logger, withSpan } from '@das/platform';
import { type SpooledFiles, sendCommit, sendUntilReply } from './commit-sender.js';
import { type FinishedAttempt, encodePendingCommit } from './pending-commit.js';
import { isJobEndedFault } from './store-faults.js';
import { StoredOutputs } from './stored-outputs.js';

/** Time after which a commit without a reply is written to disk (ms). A reply normally takes 2 to 20 ms. */
const answerMs = 1_000;

/** The dependencies of the outbox. */
export interface OutboxContext {
  readonly files: FolderSpool;
  /** The output files of the attempts. They are stored before the commit is sent. */
  readonly outputFiles: SpooledFiles;
  readonly store: StoreClient;
  readonly clock: Clock;
  readonly log: Logger;
}
export interface SpoolListener {
  /** Called when the output is on disk. Its copy in memory can then be released. */
  onHandedOver(key: AttemptKey): void;
  /** Called when an attempt has ended: the store has replied to its commit, or this node cannot send the commit. */
  onEnded(key: AttemptKey, assignment: Assignment, kind: 'committed' | 'returned', told: AttemptReport): void;
}

/**
 * Holds each finished attempt until the store replies to its commit. If the reply is late, the commit moves from memory to the spool on
 * disk, so that it survives a restart. The state machine in `libs/jobs/executor-core` decides when a file is written, sent and removed.
 */
export class Outbox {
  #state: SpoolState;
  readonly #stored: StoredOutputs;
  #found: SpoolEvent[] = [];
  #listener: SpoolListener | undefined;
  #cancelTimer: Cancel = () => undefined;
  #closed = false;
  #writing: Promise<void> = Promise.resolve();
  readonly #inMemory = new Map<AttemptKey, FinishedAttempt>();

  constructor(
    private readonly context: OutboxContext,
    bounds: SpoolBounds,
  ) {
    this.#state = createSpool(bounds);
    this.#stored = new StoredOutputs(context.files, context.log);
  }

  /**
   * Finds the outputs that were stored before the restart, and returns their attempts. If the folder is unusable, logs a warning and
   * returns no attempts.
   */
  async open(): Promise<Assignment[]> {
    try {
      const sizes = await this.#stored.open();
      if (sizes.size > 0)
        this.context.log.info({ outputs: sizes.size }, 'outputs of a previous run are on disk and will be committed');
      await this.context.outputFiles.open(sizes.keys());
      this.#found = [...sizes].map(([key, bytes]) => ({ kind: 'found', key, bytes, target: this.#findTarget(key) }));
    } catch (error) {
      this.#stored.clear();
      this.context.log.warn({ err: error }, `the outputs of a previous run cannot be read: ${getErrorMessage(error)}`);
    }
    return this.#stored.assignments;
  }

  /** Starts to send the outputs to the store. */
  start(listener: SpoolListener): void {
    this.#listener = listener;
    for (const event of this.#found.splice(0)) this.#handle(event);
  }

  /** Sends the commit at once, and reports the result to the listener. Resolves when the commit has left the memory. */
  async add(finished: FinishedAttempt): Promise<void> {
    const { store, outputFiles, clock } = this.context;
    const { assignment } = finished;
    const key = toAttemptKey(assignment);
    const isInMemory = (): boolean => this.#inMemory.get(key) === finished;
    const onLate = (): void => this.#offer(key);
    this.#inMemory.set(key, finished);
    const cancel = clock.callAfter(answerMs, onLate);
    try {
      const result = await sendUntilReply(store, outputFiles, finished, onLate);
      if (isInMemory()) this.#end(key, assignment, 'committed', toAttemptReport(result));
    } catch (error) {
      if (isInMemory()) this.#onRejected(key, assignment, error);
    } finally {
      cancel();
    }
  }

  /** Writes a commit to disk now, after the writes that wait already. Returns whether it is on disk, and false for an unknown attempt. */
  async secure(key: AttemptKey): Promise<boolean> {
    this.#offer(key);
    while (isWritePending(this.#state, key)) await this.#writing;
    return isSpooled(this.#state, key);
  }

  /** Returns whether the commit of an attempt is in memory or on disk. */
  has(key: AttemptKey): boolean {
    return this.#inMemory.has(key) || this.#stored.find(key) !== undefined;
  }

  /** Removes a commit that is no longer needed. */
  drop(key: AttemptKey): void {
    this.#inMemory.delete(key);
    this.#handle({ kind: 'committed', key });
    this.#removeFiles(key);
  }

  get figures() {
    const state = this.#state;
    const { bytesMax } = state.bounds;
    return {
      bytes: countSpooledBytes(state) + this.context.outputFiles.bytes,
      files: countSpooledFiles(state),
      bytesMax,
      torn: this.#stored.torn,
      trouble: findSpoolTrouble(state),
    };
  }

  /** Stops sending and writing. The files stay on disk. Resolves when the current write has finished. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelTimer();
    await this.#writing;
  }

  /** Asks the spool to write a commit that is in memory. */
  #offer(key: AttemptKey): void {
    const finished = this.#inMemory.get(key);
    if (this.#closed || finished === undefined || this.#state.entries.has(key)) return;
    const { head, raw } = encodePendingCommit(finished.read());
    const bytes = raw.reduce((sum, { length }) => sum + length, Buffer.byteLength(head));
    this.#handle({ kind: 'offered', key, bytes, target: this.#findTarget(key) });
  }

  #handle(event: SpoolEvent): void {
    const now = this.context.clock.monotonic();
    const { state, effects, wakeAt } = stepSpool(this.#state, event, now);
    this.#state = state;
    this.#cancelTimer();
    if (wakeAt !== undefined && !this.#closed)
      this.#cancelTimer = this.context.clock.callAfter(wakeAt - now, () => this.#handle({ kind: 'tick' }));
    for (const effect of effects) this.#perform(effect);
  }

  #perform({ kind, key }: SpoolEffect): void {
    switch (kind) {
      case 'write':
        this.#writing = this.#write(key);
        return;
      case 'releaseMemory':
        this.#inMemory.delete(key);
        return this.#listener?.onHandedOver(key);
      case 'send':
        if (!this.#closed) void this.#send(key);
        return;
      case 'remove':
        return this.#stored.remove(key);
    }
  }

  async #write(key: AttemptKey): Promise<void> {
    const pending = this.#inMemory.get(key)?.read();
    try {
      if (pending === undefined || this.#closed) throw new Error('the output is no longer needed');
      await this.#stored.write(key, pending);
      this.#handle({ kind: 'written', key });
    } catch (error) {
      this.#handle({ kind: 'notWritten', key, reason: getErrorMessage(error) });
    }
  }

  async #send(key: AttemptKey): Promise<void> {
    const assignment = this.#stored.find(key);
    if (assignment === undefined) return;
    try {
      await this.context.outputFiles.send(assignment);
      // The attempt may have been stopped while its files were being sent.
      if (!this.#stored.find(key)) return;
      const pending = await this.#stored.read(key);
      if (pending === undefined) return this.#onNoReply(key);
      const { job, part, attempt } = assignment;
      const attributes = { 'das.job': job, 'das.part': part, 'das.attempt': attempt };
      const about = { traceparent: pending.traceparent, attributes };
      const { store } = this.context;
      const result = await withSpan('commit', about, () => sendCommit(store.ask.bind(store), () => pending));
      this.#end(key, assignment, 'committed', toAttemptReport(result));
    } catch (error) {
      if (isTransient(error)) return this.#onNoReply(key);
      this.#onRejected(key, assignment, error);
    }
  }

  #findTarget(key: AttemptKey): SpoolTarget {
    return this.context.outputFiles.has(key) ? 'objects' : 'store';
  }

  #onNoReply(key: AttemptKey): void {
    this.#handle({ kind: 'noReply', key, target: this.#findTarget(key) });
  }

  #removeFiles(key: AttemptKey): void {
    this.context.outputFiles.remove(key).catch((error: unknown) => {
      // The next start of the service deletes these files.
      this.context.log.warn(
        { err: error },
        `output files that are no longer needed stay on disk: ${getErrorMessage(error)}`,
      );
    });
  }

  #onRejected(key: AttemptKey, assignment: Assignment, error: unknown): void {
    if (error instanceof RefusedError) return this.#end(key, assignment, 'returned', { outcome: error.outcome });
    if (isJobEndedFault(error)) return this.#end(key, assignment, 'returned', { outcome: 'jobEnded' });
    const reason = getErrorMessage(error);
    const { job, part, attempt } = assignment;
    this.context.log.warn({ job, part, attempt, err: error }, `the attempt was returned to the leader: ${reason}`);
    this.#end(key, assignment, 'returned', { outcome: 'abandoned', reason });
  }

  /**
   * Removes an output and reports the result of its attempt. Does nothing if the output was already removed while its commit was being
   * sent.
   */
  #end(key: AttemptKey, assignment: Assignment, kind: 'committed' | 'returned', report: AttemptReport): void {
    if (this.#closed || !this.has(key)) return;
    this.drop(key);
    this.#listener?.onEnded(key, assignment, kind, report);
  }
}
