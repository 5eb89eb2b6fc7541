import { type Assignment, type BlockHead, type JobSpec, appendBlock } from '@das/contracts';
import {
  type ScriptLockReply,
  type ScriptLockRequest,
  type ScriptObjectReply,
  type ScriptObjectRequest,
  type ScriptFailure,
  type StartPermit,
  type WorkSink,
  explainFailure,
  createScriptFailure,
  createTimeoutFailure,
} from '@das/workers';
import { MapRows, PairRows, type Rows, StepRows } from '@das/execution';
import { Output, RefusedError } from '../../output/output.js';
import { PartCommits } from './part-commits.js';
import type { PartContext } from './part-context.js';

/** Receives the output of a worker for one part. */
export class PartRun extends PartCommits implements WorkSink {
  readonly output: Output;
  readonly #rows: MapRows | PairRows | StepRows;

  constructor(spec: JobSpec, part: Assignment, context: PartContext) {
    super(spec, part, context);
    this.#rows = createRows(spec, part);
    const { run, store, ledger, signal } = context;
    this.output = new Output(this.#rows satisfies Rows, this.ref, run, store, ledger, signal);
  }

  addResults(items: number, lines: Uint8Array): void | Promise<void> {
    if (!(this.#rows instanceof MapRows)) throw new TypeError('results of a part that has none');
    if (this.next + items > this.part.to) return rejectSurplus();
    if (items === 0) return;
    this.#rows.add(items, lines);
    this.#advance(this.next + items);
    return this.output.takeRows();
  }

  addPairs(items: number, buckets: ReadonlyArray<{ bucket: number; lines: Uint8Array }>): void | Promise<void> {
    if (!(this.#rows instanceof PairRows)) throw new TypeError('pairs of a part that has none');
    if (this.next + items > this.part.to) return rejectSurplus();
    this.#rows.add(items, buckets);
    this.#advance(this.next + items);
    return this.output.takeRows();
  }

  addFailure(item: number, failure: ScriptFailure): void | Promise<void> {
    if (this.#rows instanceof StepRows) throw new TypeError('a failed item of a part that has none');
    if (item >= this.part.to) return rejectSurplus();
    this.#rows.skip();
    this.#advance(item + 1);
    if (failure.unexplained === true) return this.#addExplained(item, failure);
    const { retry } = failure;
    const timeout =
      failure.code === 'ITEM_TIMEOUT' && createTimeoutFailure('map', item, this.spec.options.timeoutMs ?? 0);
    this.failures.push({
      ...this.withOrigin({ ...createScriptFailure(failure), ...timeout }),
      item,
      ...(retry !== undefined && { retry }),
    });
  }

  #advance(next: number): void {
    this.next = next;
    this.context.onFinished(next);
  }

  /** Stores the failure of an item. Adds a reason that the worker cannot see, such as a limit of its cgroup. */
  async #addExplained(item: number, failure: ScriptFailure): Promise<void> {
    this.isExplaining = true;
    const limitHits = await this.context.readLimitHits();
    this.isExplaining = false;
    const explained = explainFailure(item, failure, limitHits, this.context.bounds.words);
    const wasKilled = limitHits.memory || failure.retry === 'memory';
    this.failures.push({ ...this.withOrigin(this.withMemoryRetry(explained, wasKilled)), item });
  }

  addLines(lines: Uint8Array): void | Promise<void> {
    if (this.context.command !== undefined) return this.context.command.report(lines);
    if (!(this.#rows instanceof StepRows)) throw new TypeError('lines of a part that is not a step');
    if (!this.limit.accept(lines.length)) return;
    this.#rows.add(lines);
    return this.output.takeRows();
  }

  /**
   * Stores a block of items that `split` returned.
   * @throws RefusedError if the store has ended the attempt, or if `split` must start again because the block differs from an earlier
   * attempt.
   */
  async addBlock(block: BlockHead, lines: Uint8Array): Promise<void> {
    const { job, generation } = this.part;
    const request = { job, generation, block, attempt: this.ref };
    const { body } = await this.context.store.askUntilReply(appendBlock, request, this.context.signal, lines);
    if (body.outcome === 'different')
      return this.restart(`block ${block.no} differs from the block of an earlier attempt`);
    if (body.outcome === 'staleAttempt' || body.outcome === 'jobEnded') throw new RefusedError(body.outcome);
  }

  lock(call: ScriptLockRequest): Promise<ScriptLockReply> {
    return this.context.locks.ask(call);
  }

  waitForStart(): Promise<StartPermit> {
    return this.context.starts.wait();
  }

  addBytes(bytes: Uint8Array): Promise<void> {
    return this.context.objects.add(bytes);
  }

  requestObject(call: ScriptObjectRequest): Promise<ScriptObjectReply> {
    return this.context.objects.ask(call);
  }
}

/** Ends the run, which returns the attempt. The items beyond a kept part belong to other parts, so their output must not be stored. */
const rejectSurplus = (): Promise<never> => Promise.reject(new Error('the worker has run items that were recalled'));

/** Returns the collector for the output of a part. */
function createRows(spec: JobSpec, { kind, from }: Assignment): MapRows | PairRows | StepRows {
  if (kind === 'map') return spec.functions.reduce ? new PairRows(from) : new MapRows(from);
  // Parts of the kinds `split` and `hook` produce no output rows, so any collector works for them.
  return new StepRows(kind === 'split' || kind === 'hook' ? 'main' : kind, from);
}
