import { limits, optionsWith } from '@das/contracts';
import type { Connection } from '../connection.js';
import { checkJsonOptions, convertItems } from '../items.js';
import type { Job } from '../job.js';
import { type Launch, type StartedJob, abandonIfAborted } from '../launcher.js';
import { checkKey, freeLines } from '../submission.js';
import type { PoolSubmitOptions } from '../types.js';
import type { Submitter } from './caller.js';
import type { JobContext } from './job-format.js';
import { encodeItem, storeItems } from './job-items.js';
import { captureContext } from './job-values.js';
import { storeObject } from './objects.js';

/** These options are no part of the worker key. With any other, a job could not use the workers of its pool. */
const optionNames: readonly string[] = [...optionsWith.ofPoolJob, 'idempotencyKey', 'signal'];

/**
 * A deployment changes the code and the variables, but a repeated key must still find its job. The context names the pool and the
 * function. A submission without a key has a random one, which its error can reveal.
 */
const sameInput = { idempotencyScope: 'input' } as const;

export const needsSandboxMessage =
  'a job of a pool continues without this program, so the cluster must store its code and run it in a sandbox. ' +
  "Open the pool with the option sandbox: true, and grant what the code needs with network: true and env: ['NAME']";

/** Starts a job with the script and the options of the pool. */
export type LaunchJob = (job: Pick<Launch, 'options' | 'lines' | 'key'>, signal: AbortSignal) => Promise<StartedJob>;

/** Submits the jobs of one pool. They are ordinary jobs, which need nothing of this program once they are stored. */
export class PoolJobs implements Submitter {
  readonly #running = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(
    private readonly connection: Connection,
    private readonly launch: LaunchJob,
    /** Tells the functions of this pool from those of other pools with the same names, also after a deployment. */
    private readonly identity: string,
    private readonly hasModule: boolean,
  ) {}

  async submit(
    name: string,
    items: Iterable<unknown> | AsyncIterable<unknown>,
    { signal, ...options }: PoolSubmitOptions,
  ): Promise<Job> {
    if (this.#isClosed) throw new DOMException('the pool is closed', 'AbortError');
    checkSubmission(name, items, options);
    const running = this.connection.run(signal, (stop) => this.#store(name, items, options, stop.signal));
    this.#running.add(running);
    return running.finally(() => this.#running.delete(running));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#running);
  }

  async #store(
    name: string,
    items: Iterable<unknown> | AsyncIterable<unknown>,
    { idempotencyKey: key, ...given }: Omit<PoolSubmitOptions, 'signal'>,
    signal: AbortSignal,
  ): Promise<Job> {
    const { connection } = this;
    const callerContext = captureContext(this.hasModule);
    const objects = new Set<string>();
    const store = (bytes: Uint8Array): Promise<string> => storeObject(connection, bytes, signal);
    const lines = await connection.keepLines(storeItems(convertItems(items, encodeItem, signal), store, objects));
    const isBatched = given.batchSize !== undefined;
    const context: JobContext = { poolJob: { name, pool: this.identity, ...(isBatched && { isBatched }) } };
    const options = {
      ...omitUndefined({ ...given, callerContext }),
      context,
      ...(objects.size > 0 && { objects: [...objects] }),
      ...sameInput,
    };
    const launched = await this.launch({ options, lines, key }, signal).finally(() => freeLines(lines));
    const started = await abandonIfAborted(connection, launched, key, signal);
    await started.finish();
    return connection.openJob(started.id, { ...started.facts, isPoolJob: true });
  }
}

/** An undefined option must not hide the value that the pool has. */
const omitUndefined = <T extends object>(options: T): T =>
  Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as T;

/** The cluster checks this too, but only after the input was read, and not for a local job. */
function checkBatchSize({ batchSize = 1 }: PoolSubmitOptions): void {
  if (!Number.isInteger(batchSize) || batchSize < 1 || batchSize > limits.batchedItemsMax)
    throw new RangeError(`batchSize must be an integer from 1 to ${limits.batchedItemsMax}, but it is ${batchSize}`);
}

/** Checks the arguments of `submit`. @throws TypeError; RangeError. */
export function checkSubmission(name: unknown, items: unknown, options: PoolSubmitOptions): void {
  if (typeof name !== 'string')
    throw new TypeError("name the function before the items, as in pool.submit('save', rows)");
  if (typeof items === 'string')
    throw new TypeError('the items are a string, so each character would be an item; for a single item, pass [text]');
  checkKey(options.idempotencyKey);
  checkJsonOptions(options);
  checkBatchSize(options);
  const unknown = Object.keys(options).find((name) => !optionNames.includes(name));
  if (unknown !== undefined)
    throw new TypeError(
      `submit has no option ${unknown}; it takes ${optionNames.join(', ')}. Options for the workers, such as env and limits, belong to the pool`,
    );
}
