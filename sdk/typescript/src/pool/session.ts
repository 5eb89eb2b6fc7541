import { type CompletedItem, JobFeeder, NoClusterError, followCompleted, hasCode } from '@das/api-client';
import { type Failure, abortedItemsMax, api } from '@das/contracts';
import { type Cancel, succeeds } from '@das/kernel';
import type { Connection } from '../connection.js';
import { CallError, JobError } from '../errors.js';
import { explainCallFailure, explainError } from '../hints.js';
import type { StartedJob } from '../launcher.js';
import { isInputClosed, openInput } from '../map.js';
import type { Call } from './call.js';
import { isError } from './error-values.js';
import { ExceptionReport } from './exception-report.js';
import { loadObject, storeObject } from './objects.js';
import { restoreSecrets } from './secrets.js';
import { countBytes, decodeThrown, decodeValue } from './values.js';
import { type CallItem, type Outcome, type StoredValue, inlineValue, loadValue, storeValue } from './wire.js';

/** Maximum time for which the end of a session waits for a cluster that does not respond (ms). The job's lease then expires. */
const endMsMax = 10_000;
/** Pause between two requests to stop the aborted calls (ms). The nodes remember a request only for some seconds. */
const abortPauseMs = 1_000;

export interface SessionListeners {
  /** A call has left the session. */
  onOutcome(): void;
  /** A worker has run a call, so it has loaded the module. */
  onLoaded(): void;
  /** A call has failed with the error that the module has thrown while it was loaded. */
  onLoadFailed(error: unknown): void;
}

/**
 * A session is one open job of a pool (ADR 31). Calls become its items, and their results settle them. Its job outlives the loss of any
 * node, and each item has one result. So a call can run twice, but is settled once.
 */
export class Session {
  /** The calls whose outcome has not arrived. It includes those that their callers have given up, because they still use a worker. */
  readonly calls = new Set<Call>();
  /** How much the cluster stores for this session. */
  readonly totals = { calls: 0, bytes: 0 };
  /** Resolves when no further outcome will arrive. The calls that remain then have not run, or their results are lost. Never fails. */
  readonly ended: Promise<void>;
  readonly #stop = new AbortController();
  readonly #feeder: JobFeeder;
  readonly #exceptions: ExceptionReport;
  /** The calls that are items, by their numbers. */
  readonly #items = new Map<number, Call>();
  #itemCount = 0;
  #adding: Promise<void> = Promise.resolve();
  readonly #deliveries = new Set<Promise<void>>();
  /** The aborted calls whose workers must be stopped. */
  readonly #aborted = new Set<Call>();
  #cancelAborts: Cancel | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly job: StartedJob,
    private readonly listeners: SessionListeners,
  ) {
    this.#feeder = new JobFeeder(connection, job.id, openInput.leaseMs, job.headers);
    this.#feeder.signal.addEventListener('abort', () => this.#checkFeeder());
    this.#exceptions = new ExceptionReport(connection, job.id);
    this.ended = this.#run();
  }

  get jobId(): string {
    return this.job.id;
  }

  /** False if the job has ended, or accepts no more items. */
  get isOpen(): boolean {
    return !this.#feeder.signal.aborted;
  }

  /** True if the slot that the job may borrow is not that of the item which makes the calls now. */
  get hasFormerParent(): boolean {
    return this.job.hasFormerParent?.() === true;
  }

  /** Adds calls to the job. The upload of a large argument does not delay other calls. */
  send(calls: readonly Call[]): void {
    const small: Array<[Call, StoredValue]> = [];
    for (const call of calls) {
      this.calls.add(call);
      this.totals.calls += 1;
      this.totals.bytes += call.bytes;
      const value = inlineValue(call.args);
      if (value === undefined) void this.#sendLarge(call);
      else small.push([call, value]);
    }
    this.#add(small);
  }

  /** Has an aborted call stopped, or kept from starting. Does nothing if the call is not in this session. */
  abort(call: Call): void {
    if (!this.calls.has(call)) return;
    this.#aborted.add(call);
    this.#cancelAborts ??= this.connection.clock.callAfter(0, () => void this.#sendAborts());
  }

  /** A request that fails is repeated like any other. The stream of the results reports it if the cluster is lost. */
  async #sendAborts(): Promise<void> {
    const numbers = [...this.#items].flatMap(([number, call]) => (this.#aborted.has(call) ? [number] : []));
    while (numbers.length > 0) {
      const request = { job: this.job.id, items: numbers.splice(0, abortedItemsMax) };
      await succeeds(this.connection.call(api.abortItems, request, { signal: this.#stop.signal }));
    }
    this.#cancelAborts =
      this.#aborted.size > 0 ? this.connection.clock.callAfter(abortPauseMs, () => void this.#sendAborts()) : undefined;
  }

  /** Completes the job, for which no caller may wait. If it still runs calls that were aborted, it is cancelled, which stops their workers. */
  end(): void {
    const cancel = this.connection.clock.callAfter(endMsMax, () => this.#stop.abort(jobEnded));
    void this.ended.then(cancel);
    if (this.#items.size > 0) this.#stop.abort(jobEnded);
    else this.#feeder.seal().catch((thrown: unknown) => this.#feeder.close(thrown));
  }

  /** If the job accepts no items, the stream of its results reports the reason. Any other error leaves it unknown which items it has. */
  #checkFeeder(): void {
    const reason: unknown = this.#feeder.signal.reason;
    if (reason !== jobEnded && !isInputClosed(reason)) this.#stop.abort(reason);
  }

  async #sendLarge(call: Call): Promise<void> {
    const { signal } = this.#feeder;
    try {
      const stored = await storeValue(call.args, (bytes) => storeObject(this.connection, bytes, signal));
      if (call.isSettled) this.#remove(call);
      else this.#add([[call, stored]]);
    } catch (thrown) {
      if (signal.aborted) return;
      call.reject(thrown);
      this.#remove(call);
    }
  }

  #add(entries: ReadonlyArray<readonly [Call, StoredValue]>): void {
    if (entries.length === 0) return;
    const items = entries.map(([call, value]) => {
      const { name, trace, context, isRepeat } = call;
      const item: CallItem = { name, trace, context, isRepeat, ...value };
      this.#items.set(this.#itemCount++, call);
      return { line: JSON.stringify(item), objects: [value.textObject ?? [], value.bytesObject ?? []].flat() };
    });
    const add = async (): Promise<void> => {
      await this.job.grant({ texts: entries.flatMap(([{ texts }]) => texts) });
      await this.#feeder.addAll(items);
    };
    this.#adding = this.#adding.then(add).catch((thrown: unknown) => this.#feeder.close(thrown));
  }

  async #run(): Promise<void> {
    try {
      await this.#follow();
    } catch (thrown) {
      this.#markRepeats();
      // The cluster deletes the job of a client that was silent for minutes, for example on a laptop that slept.
      if (!hasCode(thrown, 'JOB_NOT_FOUND')) {
        this.#feeder.close(jobEnded);
        // The callers learn of the error when their calls no longer run.
        await this.connection.abandon(this.job.id);
        await Promise.all(this.#deliveries);
        const uncertain = explainOutage(thrown);
        for (const call of this.calls) call.reject(call.isRepeat === true ? uncertain : thrown);
      }
    }
    this.#feeder.close(jobEnded);
    this.#aborted.clear();
    this.#cancelAborts?.();
    await Promise.all(this.#deliveries);
    await this.#exceptions.send();
  }

  async #follow(): Promise<void> {
    for await (const line of followCompleted(this.connection, this.job.id, this.#stop.signal)) {
      void this.connection.discover();
      if (!('end' in line)) this.#deliver(line);
      else if (line.end.state !== 'succeeded') this.#failStored(line.end.state, line.end.error);
    }
  }

  /** Calls that the job has refused never ran, so the next session gets them. After an expired lease, it gets all calls. */
  #failStored(state: JobError['state'], failure: Failure | undefined): void {
    this.#markRepeats();
    if (failure?.code === 'JOB_LEASE_EXPIRED') return;
    const isRefused = isInputClosed(this.#feeder.signal.reason);
    const error = new JobError(this.job.id, state, failure);
    for (const [number, call] of this.#items) if (number < this.#feeder.stored || !isRefused) call.reject(error);
  }

  /** A refusal proves nothing here, because it can answer the repetition of a request whose reply was lost. */
  #markRepeats(): void {
    for (const call of this.#items.values()) call.isRepeat = true;
  }

  #deliver(line: CompletedItem): void {
    const call = this.#items.get(line.item);
    if (call === undefined) throw new Error(`the cluster sent an unexpected result for item ${line.item}`);
    this.#items.delete(line.item);
    const delivery = this.#settle(call, line).finally(() => {
      this.#deliveries.delete(delivery);
      this.#remove(call);
    });
    this.#deliveries.add(delivery);
  }

  /** A result that is invalid fails only its own call. */
  async #settle(call: Call, line: CompletedItem): Promise<void> {
    if (call.isSettled) return;
    if ('error' in line) return call.reject(new CallError(call.name, explainCallFailure(line.error, this.job.facts)));
    try {
      const outcome = line.value as Outcome;
      const encoded = await loadValue(outcome, (digest) => loadObject(this.connection, digest, this.#stop.signal));
      this.totals.bytes += countBytes(encoded);
      if (outcome.isOfLoad !== true) this.listeners.onLoaded();
      if (outcome.isThrown !== true) return call.resolve(decodeValue(encoded, 'result'));
      this.#exceptions.count();
      const value = decodeThrown(restoreSecrets(encoded, outcome.masked, this.job.secrets ?? {}));
      if (isError(value)) explainError(value, this.job.facts);
      call.reject(value);
      if (outcome.isOfLoad === true) this.listeners.onLoadFailed(value);
    } catch (thrown) {
      call.reject(thrown);
    }
  }

  #remove(call: Call): void {
    this.calls.delete(call);
    this.#aborted.delete(call);
    this.listeners.onOutcome();
  }
}

const jobEnded = new Error('the job has ended');

/** Returns the error for a call that the cluster may have received. */
function explainOutage(thrown: unknown): unknown {
  if (!(thrown instanceof NoClusterError)) return thrown;
  const hint = 'the call may have run, so check its effects before you repeat it';
  return new NoClusterError(`${thrown.message}\nhint: ${hint}`, { hint });
}
