/* Runs the items of a pool in a worker: it decodes the arguments, calls the target, and encodes the outcome. */
import { readFileSync } from 'node:fs';
import { readEnvironment } from '@das/platform/basics';
import { isFinal } from '../fail.js';
import { runAsRepeat } from '../is-repeat.js';
import { encodeBatch } from './batches.js';
import { explainPauses, readPause } from '../retry.js';
import { type CapturedContext, restoreContext } from './contexts.js';
import { type Guards, type WorkerGaps, guardWorker } from './guards/guard-worker.js';
import { type Envelope, type JobContext, isEnvelope } from './job-format.js';
import { openValue, toPlainJson } from './job-values.js';
import { type Secrets, maskSecrets, selectSecrets } from './secrets.js';
import type { Target } from './targets.js';
import { runInTrace } from './tracing.js';
import { type EncodedValue, decodeValue, encodeThrown, encodeValue } from './values.js';
import {
  type CallItem,
  type Outcome,
  type SessionContext,
  type StoredValue,
  loadValue,
  startCallName,
  storeValue,
} from './wire.js';

/** A larger result of a job becomes an object. The cluster accepts results of 16 MiB. */
const plainResultBytesMax = 16 * 2 ** 20;

/** The members of the workers' module `das` that a pool uses. */
export interface WorkerApi {
  /** The number of the attempt, from 1. */
  readonly attempt: number;
  /** It changes from part to part, because the sessions and the jobs of a pool share their workers. */
  readonly context: SessionContext | (JobContext & { readonly callerContext?: CapturedContext });
  /** Runs `load` as part of the worker's start. Its failure fails the job if it `isFatal`. Otherwise the worker ends after its first call. */
  startUp(load: () => Promise<Target>, options: { readonly isFatal: boolean }): Promise<Target>;
  put(bytes: Uint8Array): Promise<string>;
  /** Returns the path of a file with the object. */
  object(digest: string): Promise<string>;
}

/** The facts of a pool's script. */
export interface ScriptFacts extends WorkerGaps {
  /** The folder of the script. */
  readonly folder: string;
}

/** Returns the function `map` of the script. `load` runs once, before the first item. */
export function createMap(
  das: WorkerApi,
  facts: ScriptFacts,
  load: (guards: Guards) => Promise<Target>,
): (item: unknown) => Promise<unknown> {
  const guards = guardWorker(facts, facts.folder);
  const { differences } = guards;
  // The module can change its variables, but the client has only these values.
  const secrets = selectSecrets(readEnvironment());
  // A session outlives a failed load, because its later calls get a new worker. A job would start one worker for each item.
  const loading = das.startUp(() => differences.watch(() => load(guards)), { isFatal: 'poolJob' in das.context });
  const runCode: RunCode = (context, run) => differences.watch(() => restoreContext(context, run));
  const runner = new ItemRunner(das, loading, secrets, runCode);
  return (item) => {
    const { context } = das;
    if ('poolJob' in context && context.poolJob.isBatched)
      return runner.runJobBatch(item as unknown[], context.poolJob.name, context.callerContext);
    if ('poolJob' in context) return runner.runJobItem(item, context.poolJob.name, context.callerContext);
    const run = (): Promise<Outcome> => runner.runCall(item as CallItem, context.poolSession.retries);
    return (item as CallItem).isRepeat ? runAsRepeat(run) : run();
  };
}

type RunCode = (context: CapturedContext | undefined, run: () => unknown) => Promise<unknown>;

const callTarget = (target: Target, name: string, args: readonly unknown[]): unknown =>
  name === startCallName ? target.checkProviders?.(args as string[]) : target.call(name, args);

class ItemRunner {
  constructor(
    private readonly das: WorkerApi,
    private readonly loading: Promise<Target>,
    private readonly secrets: Secrets,
    private readonly runCode: RunCode,
  ) {}

  /** An exception is an ordinary failure of the item. So the cluster decides about a retry, and masks the secrets in it. */
  async runJobItem(item: unknown, name: string, context: CapturedContext | undefined): Promise<unknown> {
    // The module registers the classes of the item.
    const target = await this.loading;
    const argument = await openValue(item, 'item', this.#readObject);
    return this.#encodeResult(await this.runCode(context, () => target.call(name, [argument])));
  }

  /** Like {@link runJobItem}. An element of the result that is an error fails its item. */
  async runJobBatch(items: unknown[], name: string, context: CapturedContext | undefined): Promise<unknown[]> {
    const target = await this.loading;
    const batch: unknown[] = [];
    for (const item of items) batch.push(isEnvelope(item) ? await openValue(item, 'item', this.#readObject) : item);
    const returned = await this.runCode(context, () => target.call(name, [batch]));
    return encodeBatch(returned, items.length, (result) => this.#encodeResult(result));
  }

  async #encodeResult(result: unknown): Promise<unknown> {
    if (toPlainJson(result, plainResultBytesMax) !== undefined) return result;
    return { $value: await this.#store(encodeValue(result, 'result')) } satisfies Envelope;
  }

  async runCall(item: CallItem, retries: number): Promise<Outcome> {
    // The cluster's own errors are thrown, because they are no outcome of the call.
    const encoded = await loadValue(item, this.#readObject);
    let result: EncodedValue;
    let isOfLoad = true;
    try {
      const target = await this.loading;
      isOfLoad = false;
      const args = decodeValue(encoded, 'arguments') as unknown[];
      const call = () => this.runCode(item.context, () => callTarget(target, item.name, args));
      result = encodeValue(await runInTrace(item.trace, call), 'result');
    } catch (thrown) {
      // Only the cluster can pause the other calls, and only it counts the pauses.
      if (readPause(thrown) !== undefined) throw explainPauses(thrown);
      if (this.das.attempt <= retries && !isFinal(thrown)) throw thrown;
      const { value, spans } = maskSecrets(encodeThrown(thrown), this.secrets);
      return { ...(await this.#store(value)), isThrown: true, masked: spans, ...(isOfLoad && { isOfLoad }) };
    }
    return this.#store(result);
  }

  readonly #readObject = async (digest: string): Promise<Buffer> => readFileSync(await this.das.object(digest));

  #store(value: EncodedValue): Promise<StoredValue> {
    return storeValue(value, (bytes) => this.das.put(bytes));
  }
}
