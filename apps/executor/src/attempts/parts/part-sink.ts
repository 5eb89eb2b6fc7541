import {
  type BlockHead,
  type Checkpoint,
  type ItemEnding,
  type ItemFailure,
  type ItemOutput,
  type OutputStream,
  appendBlock,
  restartSplit,
} from '@das/contracts';
import { MapRows, PairRows, StepRows } from '@das/executor-core';
import { RefusedError, type StoreClient } from '@das/store-client';
import {
  type ScriptFailure,
  type ScriptLockReply,
  type ScriptLockRequest,
  type ScriptObjectReply,
  type ScriptObjectRequest,
  type StartPermit,
  type WorkSink,
  annotateItem,
  createAbortFailure,
  createScriptFailure,
  createTimeoutFailure,
  explainFailure,
} from '@das/workers';
import { toLostOutputFailure } from '../../commands/command-failures.js';
import type { ItemOutputs } from '../../commands/item-outputs.js';
import type { ScriptObjects } from '../../files/script-objects.js';
import { OutputLimit } from '../../output/output-limit.js';
import { Output, type OutputBudget } from '../../output/output.js';
import { addOrigin, findItemText, toAttemptRef } from './commit-request.js';
import { withMemoryRetry, withNewWorkerRetry } from './crash-outcomes.js';
import type { PartContext } from './part-context.js';
import type { StartPermits } from './start-times.js';

/** Where a sink sends the output, and the requests of the script. */
export interface SinkTargets {
  readonly store: StoreClient;
  readonly outputBudget: OutputBudget;
  readonly objects: ScriptObjects;
  readonly starts: Pick<StartPermits, 'wait'>;
}

/** Receives all that a worker sends for one part: results, failures, and the requests of its script. */
export class PartSink implements WorkSink {
  readonly output: Output;
  /** Limits the output of a step. The worker limits the result of each item. */
  readonly limit: OutputLimit;
  readonly failures: ItemFailure[] = [];
  /** The first item whose result has not been received. */
  next: number;
  /** True if each result has a row of its own, so that an item whose files cannot be stored does not take the others with it. */
  readonly separatesItems: boolean;
  readonly #rows: MapRows | PairRows | StepRows;
  /** True while the worker has reported an item whose result or failure is not recorded yet. */
  #isExplaining = false;
  /** True if a failed item possibly still runs in the worker. Its retry must wait for the end of the worker. */
  #hasGivenUp = false;

  constructor(
    private readonly context: PartContext,
    private readonly targets: SinkTargets,
  ) {
    const { run, runId, signal } = context;
    this.next = context.assignment.from;
    this.limit = new OutputLimit(run.bounds.stepOutputBytes, () => run.stopper.stop('stepOutput'));
    this.#rows = createRows(context);
    this.separatesItems =
      context.spec.options.outputFiles === true && this.#rows instanceof MapRows && context.mayHaveEffects();
    this.output = new Output(this.#rows, toAttemptRef(context), runId, targets.store, targets.outputBudget, signal);
  }

  /** True if each item before {@link next} has its rows or its failure. */
  get isSettled(): boolean {
    return !this.#isExplaining;
  }

  get mayDivide(): boolean {
    return this.isSettled && !this.#hasGivenUp;
  }

  /** Continues after the items of a checkpoint, whose rows the store has. Must be called before the first result. */
  resume({ next, failures }: Checkpoint): void {
    if (this.#rows instanceof StepRows) throw new TypeError('a checkpoint of a part that has none');
    this.#rows.skip(next - this.next);
    this.next = next;
    this.failures.push(...failures);
  }

  /** The output of the items of a command. Only a running worker causes a call, so the log is open. */
  get #outputs(): ItemOutputs {
    return this.context.run.log!.outputs;
  }

  addResults(items: number, lines: Uint8Array): void | Promise<void> {
    if (!(this.#rows instanceof MapRows)) throw new TypeError('results of a part that has none');
    if (this.next + items > this.context.assignment.to) return rejectSurplus();
    if (items === 0) return;
    if (this.separatesItems) this.#rows.addSeparately(lines);
    else this.#rows.add(items, lines);
    this.#advance(this.next + items);
    return this.output.takeRows();
  }

  addPairs(items: number, buckets: ReadonlyArray<{ bucket: number; lines: Uint8Array }>): void | Promise<void> {
    if (!(this.#rows instanceof PairRows)) throw new TypeError('pairs of a part that has none');
    if (this.next + items > this.context.assignment.to) return rejectSurplus();
    this.#rows.add(items, buckets);
    this.#advance(this.next + items);
    return this.output.takeRows();
  }

  addOutput(item: number, stream: OutputStream, bytes: Uint8Array): void | Promise<void> {
    if (this.context.spec.command === undefined) throw new TypeError('output of a part that runs no command');
    return this.#outputs.add(item, stream, bytes);
  }

  addSuccess(ending: ItemEnding): void | Promise<void> {
    const item = this.next;
    const add = (output: ItemOutput) => this.addResults(1, Buffer.from(`${JSON.stringify(output)}\n`));
    const output = this.#outputs.take(item, ending, false);
    if (!(output instanceof Promise)) return add(output);
    return this.#complete(async () => {
      const stored = await output.catch(toLostOutputFailure);
      if ('stdout' in stored) return add(stored);
      this.#skip(item);
      this.failures.push({ ...addOrigin(this.context, stored), item, itemText: findItemText(this.context, item) });
    });
  }

  addFailure(item: number, failure: ScriptFailure): void | Promise<void> {
    if (item >= this.context.assignment.to) return rejectSurplus();
    this.#skip(item);
    this.#hasGivenUp ||= failure.isGivenUp === true;
    this.context.run.noteFailure(failure);
    if (this.context.spec.command === undefined && failure.unexplained !== true)
      return void this.failures.push(this.#describe(item, failure));
    return this.#complete(async () => {
      const described =
        failure.unexplained === true ? await this.#explain(item, failure) : this.#describe(item, failure);
      this.failures.push(await this.addItemOutput(described, failure.ending));
    });
  }

  #skip(item: number): void {
    if (this.#rows instanceof StepRows) throw new TypeError('a failed item of a part that has none');
    this.#rows.skip();
    this.#advance(item + 1);
  }

  #advance(next: number): void {
    this.next = next;
    this.context.input.files?.removeFinished(next);
  }

  /** Records an item whose outcome needs a wait. The part cannot be divided meanwhile. */
  async #complete(record: () => Promise<void>): Promise<void> {
    this.#isExplaining = true;
    await record();
    this.#isExplaining = false;
  }

  #describe(item: number, failure: ScriptFailure): ItemFailure {
    if (this.context.run.stopper.abortedItems.has(item))
      return { ...addOrigin(this.context, createAbortFailure(item)), item };
    const { retry, pieces } = failure;
    const timeout =
      failure.code === 'ITEM_TIMEOUT' && createTimeoutFailure('map', item, this.context.spec.options.timeoutMs ?? 0);
    // The worker begins the message of an exceeded limit with the item.
    const subject = failure.code === 'ITEM_LIMIT' && { annotations: [annotateItem(item)] };
    const described = {
      ...addOrigin(this.context, { ...createScriptFailure(failure), ...subject, ...timeout }),
      item,
      ...(retry !== undefined && { retry }),
      ...(pieces !== undefined && { pieces }),
    };
    return failure.isExhausted === true ? withNewWorkerRetry(this.context, described) : described;
  }

  /** Adds a reason that the worker cannot see, such as a limit of its cgroup. */
  async #explain(item: number, failure: ScriptFailure): Promise<ItemFailure> {
    const limitHits = await this.context.run.stopper.readLimitHits();
    const explained = explainFailure(item, failure, limitHits, this.context.run.bounds.words);
    const wasKilled = limitHits.memory || failure.retry === 'memory';
    const retried = withNewWorkerRetry(this.context, withMemoryRetry(this.context, explained, wasKilled));
    return { ...addOrigin(this.context, retried), item };
  }

  /** Adds what the command of a failed item has printed. */
  async addItemOutput(failure: ItemFailure, ending?: ItemEnding): Promise<ItemFailure> {
    const outputs = this.context.run.log?.outputs;
    if (outputs === undefined || (ending === undefined && !outputs.has(failure.item))) return failure;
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
    const { job, generation } = this.context.assignment;
    const request = { job, generation, block, attempt: toAttemptRef(this.context) };
    const { body } = await this.targets.store.askUntilReply(appendBlock, request, this.context.signal, lines);
    if (body.outcome === 'different')
      return this.restart(`block ${block.no} differs from the block of an earlier attempt`);
    if (body.outcome === 'staleAttempt' || body.outcome === 'jobEnded') throw new RefusedError(body.outcome);
  }

  /** Asks the store to start `split` again, which ends this attempt. @throws RefusedError, always. */
  async restart(reason: string): Promise<never> {
    const request = { attempt: toAttemptRef(this.context), reason };
    const { body } = await this.targets.store.askUntilReply(restartSplit, request, this.context.signal);
    throw new RefusedError(body.outcome === 'jobEnded' ? 'jobEnded' : 'staleAttempt');
  }

  lock(call: ScriptLockRequest): Promise<ScriptLockReply> {
    this.context.run.setup.hooks?.watchLock?.();
    return this.context.locks.ask(call);
  }

  waitForStart(): Promise<StartPermit> {
    return this.targets.starts.wait();
  }

  addBytes(bytes: Uint8Array): Promise<void> {
    return this.targets.objects.add(bytes);
  }

  requestObject(call: ScriptObjectRequest): Promise<ScriptObjectReply> {
    return this.targets.objects.ask(call);
  }
}

/** Ends the run, which returns the attempt. The items beyond a kept part belong to other parts, so their output must not be stored. */
const rejectSurplus = (): Promise<never> => Promise.reject(new Error('the worker has run items that were recalled'));

/** Returns the collector for the output of a part. */
function createRows({ spec, assignment: { kind, from } }: PartContext): MapRows | PairRows | StepRows {
  if (kind === 'map') return spec.functions.reduce ? new PairRows(from) : new MapRows(from);
  // A part of `split` produces no output rows, so any collector works for it.
  return new StepRows(kind === 'split' ? 'main' : kind, from);
}
