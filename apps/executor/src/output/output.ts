import { type StoreClient, RefusedError } from '@das/store-client';
import { type AttemptRef, type Checkpoint, stageOutput } from '@das/contracts';
import { type FilledRow, type Rows, countFittingRows, rowBytes, rowsPerMessageMax } from '@das/executor-core';

/** Maximum size of the staged rows of one attempt that the store has not confirmed yet (bytes). Above this size, the worker must wait. */
const stagingBytesMax = 8 * 1024 * 1024;

/**
 * Collects the output of an attempt. The last rows are sent in the commit message. If there are more rows than fit into this message, the
 * earlier rows are staged immediately.
 */
export class Output {
  #waiting: FilledRow[] = [];
  #waitingBytes = 0;
  /** Rows that are being sent to the store. Each inner array is one message. */
  readonly #unstaged: FilledRow[][] = [];
  #stagingBytes = 0;
  #staging: Promise<void> = Promise.resolve();
  #failed: Error | undefined;
  #countedBytes = 0;
  #dropped = false;
  /** All rows so far, while they are kept for a record. */
  #kept: FilledRow[] | undefined;
  #keptBytesLeft = 0;
  /** Number of the rows that were given to the store. */
  stagedRows = 0;
  /** True if the store has reported that another attempt runs the part. */
  isReplaced = false;

  constructor(
    private readonly rows: Rows,
    private readonly attempt: AttemptRef,
    private readonly runId: string,
    private readonly store: StoreClient,
    private readonly outputBudget: OutputBudget,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Call this after rows were added. If it returns a promise, the worker must wait until the promise resolves. The promise rejects for the
   * same reasons as {@link finish}.
   */
  takeRows(): void | Promise<void> {
    this.#addRows(this.rows.take());
    while (this.#waitingBytes > rowBytes || this.#waiting.length > rowsPerMessageMax) this.#stageSome();
    if (this.#failed !== undefined) return Promise.reject(this.#failed);
    if (this.#stagingBytes > stagingBytesMax) return this.#staging;
  }

  /** Adds rows that the worker has not sent, such as the list of its files. Call it after the worker has finished. */
  addRows(rows: readonly FilledRow[]): void {
    this.#addRows(this.rows.finish());
    this.#addRows(rows);
  }

  /**
   * Stages all rows that do not fit into the commit message, and resolves when the store has confirmed them.
   * @throws RefusedError; StoppedError; Fault if the store permanently rejects the rows.
   */
  finish(): Promise<void> {
    this.#addRows(this.rows.finish());
    while (this.#waitingBytes > rowBytes || this.#waiting.length > rowsPerMessageMax) {
      if (this.#waiting.length === 1) break;
      this.#stageSome();
    }
    return this.#staging;
  }

  /** Stages all rows, and then the checkpoint that describes them. Rejects for the same reasons as {@link finish}. */
  stageCheckpoint(checkpoint: Checkpoint): Promise<void> {
    this.#addRows(this.rows.finish());
    while (this.#waitingBytes > rowBytes || this.#waiting.length > rowsPerMessageMax) this.#stageSome();
    this.#stageSome(checkpoint);
    return this.#staging;
  }

  /** Keeps the rows in memory after they are staged, unless they exceed `bytesMax`. Must be called before the first row. */
  keepRows(bytesMax: number): void {
    this.#kept = [];
    this.#keptBytesLeft = bytesMax;
  }

  /** Returns all rows of {@link keepRows}, or undefined if they were too many. Call it after the worker has finished. */
  readKeptRows(): readonly FilledRow[] | undefined {
    this.#addRows(this.rows.finish());
    return this.#kept;
  }

  /** Returns the rows that the store has not confirmed yet, in order. */
  getUnstagedRows(): FilledRow[] {
    return [...this.#unstaged.flat(), ...this.#waiting];
  }

  /** Marks the output as no longer needed, so that it no longer counts as buffered. */
  drop(): void {
    this.#count(-this.#countedBytes);
    this.#dropped = true;
  }

  #addRows(rows: readonly FilledRow[]): void {
    for (const filled of rows) {
      this.#waiting.push(filled);
      this.#waitingBytes += filled.row.bytes;
      this.#count(filled.row.bytes);
      if ((this.#keptBytesLeft -= filled.row.bytes) < 0) this.#kept = undefined;
      this.#kept?.push(filled);
    }
  }

  /**
   * Adds `bytes` to the size of the buffered output. Does nothing after {@link drop}, because `drop` has already subtracted the whole size.
   */
  #count(bytes: number): void {
    if (this.#dropped) return;
    this.#countedBytes += bytes;
    this.outputBudget.add(bytes);
  }

  /** Stages the oldest rows that fit into one message. */
  #stageSome(checkpoint?: Checkpoint): void {
    const batch = this.#waiting.splice(0, countFittingRows(this.#waiting.map(({ row }) => row)));
    const bytes = batch.reduce((sum, { row }) => sum + row.bytes, 0);
    this.#unstaged.push(batch);
    this.#waitingBytes -= bytes;
    this.#stagingBytes += bytes;
    this.stagedRows += batch.length;
    this.#staging = this.#staging.then(() => this.#stage(batch, bytes, checkpoint));
    this.#staging.catch((error: Error) => (this.#failed ??= error));
  }

  async #stage(batch: readonly FilledRow[], bytes: number, checkpoint: Checkpoint | undefined): Promise<void> {
    const request = { attempt: this.attempt, runId: this.runId, rows: batch.map(({ row }) => row), checkpoint };
    const raw = Buffer.concat(batch.flatMap(({ chunks }) => chunks));
    const { body } = await this.store.askUntilReply(stageOutput, request, this.signal, raw);
    if (body.outcome !== 'staged') throw new RefusedError(body.outcome);
    this.isReplaced = body.isReplaced === true;
    this.#unstaged.shift();
    this.#stagingBytes -= bytes;
    this.#count(-bytes);
  }
}

/** Counts the output that is buffered in memory. */
export class OutputBudget {
  #bytes = 0;
  #full = false;
  #onChange: ((full: boolean) => void) | undefined;

  constructor(readonly bytesMax: number) {}

  /** Sets the function that is called when the buffer becomes full, and when it has space again. */
  watch(onChange: (full: boolean) => void): void {
    this.#onChange = onChange;
  }

  get full(): boolean {
    return this.#full;
  }
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds the size of new output to the total. A negative number subtracts output that was stored or discarded. */
  add(bytes: number): void {
    this.#bytes += bytes;
    const full = this.#bytes > this.bytesMax;
    if (full === this.#full) return;
    this.#full = full;
    this.#onChange?.(full);
  }
}
