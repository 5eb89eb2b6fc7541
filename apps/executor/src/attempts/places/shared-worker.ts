import { StringDecoder } from 'node:string_decoder';
import type { WorkerSetup } from '@das/environments';
import type { Cancel, Clock } from '@das/kernel';
import { type LogListener, type LogStream, type PooledWorker, type RunResult, describeExit } from '@das/workers';
import type { StopReason } from '../stopping/worker-stopper.js';
import type { PlaceRequest } from './place-request.js';

/** Interval at which the worker is checked (ms). An empty worker waits until then for further items, which is cheaper than its pool. */
const checkMs = 250;
/** A worker whose event loop has not run for this time gets new items last (ms). */
const slowMs = 1_000;
/** A cancelled item that blocks the event loop for this time ends its worker (ms). */
const blockedMs = 5_000;

export type Request = PlaceRequest<SharedWorker>;

interface Owner {
  /** Called when a place has become free. `unstarted` is an item that needs another worker. */
  onChange(unstarted?: Request): void;
  /** Called once, when the worker has no items and takes none. `isUsable`: it can return to its pool. */
  onClosed(worker: SharedWorker, isUsable: boolean): void;
}

/** A worker that runs the items of several jobs in its places. It watches their time, and decides when the worker must end. */
export class SharedWorker {
  /** The items, with their IDs in the worker. */
  readonly #items = new Map<Request, number>();
  /** The IDs of the items that have ended for their jobs, but whose code possibly still runs. */
  readonly #givenUp = new Set<number>();
  readonly #cancelChecks: Cancel;
  #isEnding = false;
  #isClosed = false;
  #wasCancelled = false;
  /** Set when the worker is stopped after its last item. Resolves when it has exited. */
  stopping: Promise<unknown> | undefined;
  #firstId: number | undefined;
  #lastMove = '';
  #stillMs = 0;
  /** Set if this object has killed the worker: the items that are to blame. */
  #suspects: Map<Request, StopReason> | undefined;
  /** Number of the items that were running when the worker exited. */
  #runningAtExit: number | undefined;
  #limitHits: Promise<{ readonly memory: boolean }> | undefined;

  /** `onUnowned` gets the output that belongs to no running item. */
  constructor(
    readonly pooled: PooledWorker,
    readonly setup: WorkerSetup,
    onUnowned: LogListener,
    private readonly owner: Owner,
    clock: Clock,
  ) {
    pooled.onPrint = onUnowned;
    pooled.runtime.places.open((stream, bytes) => onUnowned(stream, bytes.toString()));
    this.#cancelChecks = clock.callEvery(checkMs, () => this.#check());
  }

  get size(): number {
    return this.#items.size;
  }

  /** The worker with the lowest load gets the next item. */
  get load(): number {
    return this.#stillMs >= slowMs ? Number.MAX_SAFE_INTEGER : this.#items.size;
  }

  /** A script can end its worker during the import. Such a worker still runs one item, or no item would ever run. */
  get isEnding(): boolean {
    return this.#isEnding || (this.pooled.isSpent && this.#firstId !== undefined);
  }

  accepts({ work }: Request): boolean {
    if (this.isEnding || this.#items.size >= work.runningMax) return false;
    if (!this.pooled.runtime.places.isBound) return true;
    const isAlike = ({ work: { job, attempt, isRepeat } }: Request): boolean =>
      job === work.job && attempt === work.attempt && isRepeat === work.isRepeat;
    return this.#items.keys().every(isAlike);
  }

  add(request: Request): void {
    const { pooled } = this;
    pooled.isReused ||= pooled.use?.job !== request.work.job;
    const decoders: Partial<Record<LogStream, StringDecoder>> = {};
    const onPrint = (stream: LogStream, bytes: Buffer): void =>
      request.openLog(this.setup.mask)(stream, (decoders[stream] ??= new StringDecoder()).write(bytes));
    const { id, end } = pooled.runtime.places.run(request.work, { sink: request.sink, onPrint });
    this.#firstId ??= id;
    this.#items.set(request, id);
    request.onSeat(this);
    end
      .then((result) => this.#end(request, id, result))
      .catch((error: unknown) => {
        this.cancel(request);
        request.reject(error);
      });
  }

  /** Gives up an item. The worker finishes its other items, and is then stopped. */
  cancel(request: Request): void {
    const id = this.#items.get(request);
    if (id === undefined) return;
    const { places } = this.pooled.runtime;
    places.collect();
    places.cancel(id);
    this.#wasCancelled = true;
    this.#giveUp(id);
    this.#remove(request);
  }

  /** Returns the worker to its pool, if it has no items. */
  closeIfEmpty(): void {
    if (this.#items.size > 0 || this.#isClosed) return;
    const isUsable = !this.#isEnding;
    this.#isClosed = this.#isEnding = true;
    this.#cancelChecks();
    if (this.#wasCancelled) this.pooled.cancel().catch(() => undefined);
    else if (this.#givenUp.size > 0) this.pooled.kill();
    else if (!isUsable) this.pooled.retire();
    if (!isUsable) this.stopping = this.pooled.gone;
    this.owner.onClosed(this, isUsable);
  }

  hasBegun(request: Request): boolean {
    const id = this.#items.get(request);
    return id !== undefined && this.pooled.runtime.places.hasBegun(id);
  }

  async #end(request: Request, id: number, result: RunResult): Promise<void> {
    if (!this.#items.has(request))
      return request.resolve({ result, reason: undefined, memory: false, isSuspect: false });
    if (result.kind === 'gone') return this.#endAfterExit(request, id, result);
    // Only the worker ends a run without `isSpent`, and it does so only for an item that it has declined.
    if (result.kind === 'ended' && result.isSpent !== true) return this.#remove(request, true);
    const damage = result.kind === 'ended' ? request.readDamage() : 'spent';
    this.#isEnding ||= damage !== undefined;
    if (damage === 'givenUp') this.#giveUp(id);
    this.#remove(request);
    request.resolve({ result, reason: undefined, memory: false, isSuspect: true });
  }

  async #endAfterExit(request: Request, id: number, result: RunResult & { kind: 'gone' }): Promise<void> {
    const { pooled } = this;
    const { places } = pooled.runtime;
    this.#isEnding = true;
    this.#runningAtExit ??= [...this.#items.values(), ...this.#givenUp].filter((one) => places.hasBegun(one)).length;
    const hasOtherSuspects = this.#suspects === undefined && this.#runningAtExit > 1;
    if (!places.hasBegun(id)) {
      // A worker that has begun no item could be followed by any number of others that die in the same way.
      const mayRunHere = places.hasBegun(this.#firstId ?? 0);
      this.#remove(request, mayRunHere);
      if (mayRunHere) return;
      request.onSeat(undefined);
      return request.reject(new Error(`${describeExit(result.exit)} before it began an item`));
    }
    this.#remove(request);
    const { memory } = await (this.#limitHits ??= pooled.readLimitHits());
    const reason = this.#suspects?.get(request) ?? pooled.exceeded?.limit;
    request.resolve({ result, reason, memory, isSuspect: this.#suspects?.has(request) ?? true, hasOtherSuspects });
  }

  #giveUp(id: number): void {
    this.#isEnding = true;
    this.#givenUp.add(id);
  }

  #remove(request: Request, isUnstarted = false): void {
    this.#items.delete(request);
    if (isUnstarted) request.onSeat(undefined);
    if (this.isEnding) this.closeIfEmpty();
    this.owner.onChange(isUnstarted ? request : undefined);
  }

  /** The worker measures the time of its items itself. It cannot do so while one of them blocks its event loop. */
  #check(): void {
    if (this.#items.size === 0) return this.closeIfEmpty();
    const { runtime } = this.pooled;
    const { counter, startedUpTo = 0 } = runtime.readPosition();
    const move = `${counter}/${startedUpTo}`;
    // Checks are counted instead of time, because a suspended node has not let its workers run either.
    this.#stillMs = move === this.#lastMove && !runtime.waitsForUs ? this.#stillMs + checkMs : 0;
    this.#lastMove = move;
    if (this.#stillMs === 0 || this.#suspects !== undefined) return;
    runtime.places.collect();
    const suspects = this.#findOverdue(startedUpTo);
    if (suspects.size > 0) this.#kill(suspects);
    else if (this.#givenUp.size > 0 && this.#stillMs % blockedMs === 0) void this.#killIfBlockedInVain();
  }

  /** The first check of a wait can be a whole interval of the worker's timer late. */
  #findOverdue(startedUpTo: number): Map<Request, StopReason> {
    const overdue = new Map<Request, StopReason>();
    const stillMs = this.#stillMs - checkMs;
    for (const [request, id] of this.#items) {
      const { timeoutMs = Infinity, wallMs = Infinity } = request.work;
      if (id < startedUpTo && stillMs >= Math.min(timeoutMs, wallMs))
        overdue.set(request, timeoutMs <= wallMs ? 'stuck' : 'wall');
    }
    return overdue;
  }

  /** An item that is still needed may compute for any time. */
  async #killIfBlockedInVain(): Promise<void> {
    const active = (await this.pooled.questions.askItems()) ?? [];
    if (this.#stillMs > 0 && !this.#isClosed && active.some(([id]) => this.#givenUp.has(id))) this.#kill(new Map());
  }

  #kill(suspects: Map<Request, StopReason>): void {
    this.#suspects ??= suspects;
    this.#isEnding = true;
    this.pooled.kill();
  }
}
