import {
  type Assignment,
  type BlockHead,
  type ItemEnding,
  type ItemFailure,
  type ItemOutput,
  type JobSpec,
  type OutputStream,
  appendBlock,
} from '@das/contracts';
import {
  type RunResult,
  type ScriptLockReply,
  type ScriptLockRequest,
  type ScriptObjectReply,
  type ScriptObjectRequest,
  type ScriptFailure,
  type StartPermit,
  type WorkSink,
  explainFailure,
  createAbortFailure,
  createScriptFailure,
  createTimeoutFailure,
  annotateItem,
} from '@das/workers';
import { type Commit, MapRows, PairRows, type RecordedPart, StepRows, toUnstartedOutcome } from '@das/executor-core';
import { toLostOutputFailure } from '../../commands/command-failures.js';
import { ItemsFailedError } from '@das/environments';
import { isPermanent } from '../../output/store-faults.js';
import { Output } from '../../output/output.js';
import { RefusedError } from '@das/store-client';
import { PartCommits } from './part-commits.js';
import type { PartContext, RunDetails } from './part-context.js';

/** Receives the output of a worker for one part. */
export class PartSink extends PartCommits implements WorkSink {
  readonly output: Output;
  readonly #rows: MapRows | PairRows | StepRows;

  constructor(spec: JobSpec, part: Assignment, context: PartContext) {
    super(spec, part, context);
    this.#rows = createRows(spec, part);
    const { run, store, outputBudget, signal } = context;
    this.output = new Output(this.#rows, this.ref, run, store, outputBudget, signal);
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

  addOutput(item: number, stream: OutputStream, bytes: Uint8Array): void | Promise<void> {
    if (this.spec.command === undefined) throw new TypeError('output of a part that runs no command');
    return this.context.getOutputs().add(item, stream, bytes);
  }

  addSuccess(ending: ItemEnding): void | Promise<void> {
    const item = this.next;
    const add = (output: ItemOutput) => this.addResults(1, Buffer.from(`${JSON.stringify(output)}\n`));
    const output = this.context.getOutputs().take(item, ending, false);
    if (!(output instanceof Promise)) return add(output);
    return this.#complete(async () => {
      const stored = await output.catch(toLostOutputFailure);
      if ('stdout' in stored) return add(stored);
      this.#skip(item);
      this.failures.push({ ...this.commits.withOrigin(stored), item, itemText: this.context.findItemText?.(item) });
    });
  }

  addFailure(item: number, failure: ScriptFailure): void | Promise<void> {
    if (item >= this.part.to) return rejectSurplus();
    this.#skip(item);
    this.hasGivenUp ||= failure.isGivenUp === true;
    if (this.spec.command === undefined && failure.unexplained !== true)
      return void this.failures.push(this.#describe(item, failure));
    return this.#complete(async () => {
      const described =
        failure.unexplained === true ? await this.#explain(item, failure) : this.#describe(item, failure);
      this.failures.push(await this.#withOutput(described, failure.ending));
    });
  }

  /** An item that was killed together with its worker keeps what it has written until then. */
  override async toCommit(end: RunResult, about: RunDetails): Promise<Commit> {
    const commit = await super.toCommit(end, about);
    if (end.kind !== 'gone') return commit;
    const failures = await Promise.all(commit.request.failures.map((failure) => this.#withOutput(failure)));
    return { ...commit, request: { ...commit.request, failures } };
  }

  /** Returns the commit with the results that another attempt has recorded. No worker runs. */
  toRecoveredCommit({ outcome, rows }: RecordedPart): Commit {
    this.output.addRows(rows);
    return outcome.fatal
      ? this.commits.createFatal(outcome.fatal)
      : this.commits.create(outcome, outcome.busyMs, outcome.sealed?.items);
  }

  /** Fails these ascending items without a run, because their client has aborted them. The others return to the leader. */
  toAbortedCommit(items: readonly number[]): Commit {
    const describe = (item: number) => this.commits.withOrigin(createAbortFailure(item));
    return this.commits.create(toUnstartedOutcome(this.part, items, describe), 0);
  }

  /** Returns the commit that reports an error of the attempt. Returns undefined if another node can avoid the error. */
  toErrorCommit(error: unknown): Commit | undefined {
    if (isPermanent(error)) return this.toRefusalCommit(error);
    return error instanceof ItemsFailedError ? this.toFailedCommit(error.outcome) : undefined;
  }

  #skip(item: number): void {
    if (this.#rows instanceof StepRows) throw new TypeError('a failed item of a part that has none');
    this.#rows.skip();
    this.#advance(item + 1);
  }

  #advance(next: number): void {
    this.next = next;
    this.context.items.files?.removeFinished(next);
  }

  /** Records an item whose outcome needs a wait. The part cannot be divided meanwhile. */
  async #complete(record: () => Promise<void>): Promise<void> {
    this.isExplaining = true;
    await record();
    this.isExplaining = false;
  }

  #describe(item: number, failure: ScriptFailure): ItemFailure {
    if (this.context.stopper.abortedItems.has(item))
      return { ...this.commits.withOrigin(createAbortFailure(item)), item };
    const { retry } = failure;
    const timeout =
      failure.code === 'ITEM_TIMEOUT' && createTimeoutFailure('map', item, this.spec.options.timeoutMs ?? 0);
    // The worker begins the message of an exceeded limit with the item.
    const subject = failure.code === 'ITEM_LIMIT' && { annotations: [annotateItem(item)] };
    return {
      ...this.commits.withOrigin({ ...createScriptFailure(failure), ...subject, ...timeout }),
      item,
      ...(retry !== undefined && { retry }),
    };
  }

  /** Adds a reason that the worker cannot see, such as a limit of its cgroup. */
  async #explain(item: number, failure: ScriptFailure): Promise<ItemFailure> {
    const limitHits = await this.context.stopper.readLimitHits();
    const explained = explainFailure(item, failure, limitHits, this.context.bounds.words);
    const wasKilled = limitHits.memory || failure.retry === 'memory';
    return { ...this.commits.withOrigin(this.crashes.withMemoryRetry(explained, wasKilled)), item };
  }

  async #withOutput(failure: ItemFailure, ending?: ItemEnding): Promise<ItemFailure> {
    const outputs = this.context.getOutputs();
    if (ending === undefined && !outputs.has(failure.item)) return failure;
    try {
      return { ...failure, output: await outputs.take(failure.item, ending, true) };
    } catch (error) {
      return { ...failure, ...toLostOutputFailure(error) };
    }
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
  // A part of `split` produces no output rows, so any collector works for it.
  return new StepRows(kind === 'split' ? 'main' : kind, from);
}
