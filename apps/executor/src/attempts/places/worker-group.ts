import type { WorkerSetup } from '@das/environments';
import type { LogListener, PooledWorker } from '@das/workers';
import type { FailedImport } from '../script-loader.js';
import type { Request, SharedWorker } from './shared-worker.js';

export interface LoadedWorker {
  readonly pooled: PooledWorker;
  readonly setup: WorkerSetup;
  /** Gets the output that belongs to no running item. */
  readonly unowned: LogListener;
}

export type OpenedWorker = LoadedWorker | FailedImport;

export interface Opening {
  /** Aborted if all items that have waited for the worker were stopped. */
  readonly signal: AbortSignal;
  /** Must be called when the pool has been asked. */
  readonly onTaken: () => void;
  /** Returns whether the item for which the worker is opened still waits. */
  readonly isWaiting: () => boolean;
}

/** What a group needs from its node. */
export interface GroupHost {
  /** Returns the slots that no worker with items uses. */
  countFreeSlots(): number;
  countIdle(key: string): number;
  open(request: Request, opening: Opening): Promise<OpenedWorker>;
  adopt(opened: LoadedWorker, group: WorkerGroup): SharedWorker;
  onEmpty(group: WorkerGroup): void;
}

/** Distributes the items of one worker key to its workers, and gets further workers from the pool. */
export class WorkerGroup {
  readonly workers = new Set<SharedWorker>();
  #waiting = new Set<Request>();
  /** The items that wait for an idle worker, which the pool hands over in a moment. */
  readonly #reserved = new Set<Request>();
  /** Number of idle workers that are reserved, and still in the pool. */
  #claims = 0;
  #openings = 0;
  #stopOpenings = new AbortController();
  #share = 1;
  /** A worker could not be opened, so no further one is opened while the present ones have room. */
  #hasFailed = false;

  constructor(private readonly host: GroupHost) {}

  get usedSlots(): number {
    let busy = this.#openings;
    for (const { size } of this.workers) busy += Number(size > 0);
    return busy * this.#share;
  }

  add(request: Request): void {
    // The worker of an attempt without a slot is as large as any other.
    this.#share = request.assignment.slots || 1;
    this.#waiting.add(request);
    this.dispatch();
  }

  /** Returns whether the item has waited for a worker. */
  withdraw(request: Request): boolean {
    if (!this.#waiting.delete(request) && !this.#reserved.delete(request)) return false;
    // An import that never ends would otherwise keep its slot, and the later items would wait for it.
    if (this.#waiting.size + this.#reserved.size === 0 && this.#openings > 0) {
      this.#stopOpenings.abort();
      this.#stopOpenings = new AbortController();
    }
    return true;
  }

  /** Must be called when a place or a slot has become free. */
  dispatch(unstarted?: Request): void {
    if (unstarted !== undefined) this.#waiting = new Set([unstarted, ...this.#waiting]);
    for (const request of this.#waiting) if (!this.#place(request)) break;
    const [first] = this.#waiting;
    if (first !== undefined) while (this.#needsWorker(first)) void this.#open(first, false);
    else if (this.workers.size + this.#openings === 0) this.host.onEmpty(this);
  }

  /** Items that compute must use all cores, so a free slot gets a worker although another worker has room. Returns false if the item must wait. */
  #place(request: Request): boolean {
    let best: SharedWorker | undefined;
    for (const worker of this.workers)
      if (worker.load < (best?.load ?? Infinity) && worker.accepts(request)) best = worker;
    const wantsOwn = best === undefined || (best.size > 0 && !this.#hasFailed && this.#hasFreeSlot());
    const mayReserve = wantsOwn && (best !== undefined || this.#openings === 0 || this.#hasFreeSlot());
    if (mayReserve && this.host.countIdle(request.key) > this.#claims) {
      this.#waiting.delete(request);
      this.#reserved.add(request);
      void this.#open(request, true);
      return true;
    }
    if (best === undefined) return false;
    this.#waiting.delete(request);
    best.add(request);
    if (wantsOwn && this.#hasSurplusItems()) void this.#open(request, false);
    return true;
  }

  #hasFreeSlot(): boolean {
    return this.host.countFreeSlots() >= this.#share;
  }

  /** Returns whether there are more items than workers. */
  #hasSurplusItems(): boolean {
    let surplus = this.#waiting.size + this.#reserved.size - this.#openings;
    for (const { size } of this.workers) surplus += size - 1;
    return surplus > 0;
  }

  #needsWorker({ work, assignment }: Request): boolean {
    const unserved = this.#waiting.size + this.#reserved.size;
    if (unserved > this.#openings && this.#hasFreeSlot() && !this.#hasFailed) return true;
    const isBound = this.workers.values().some(({ isEnding, pooled }) => !isEnding && pooled.runtime.places.isBound);
    // The jobs of a bound script take turns in their slots. An item in a lent slot must not wait, because its parent waits for it.
    if (isBound) return assignment.slots === 0 && this.#openings === 0;
    return unserved > this.#openings * work.runningMax;
  }

  async #open(request: Request, isIdle: boolean): Promise<void> {
    let isClaimed = isIdle;
    const endClaim = (): void => {
      this.#claims -= Number(isClaimed);
      isClaimed = false;
    };
    this.#claims += Number(isClaimed);
    this.#openings += 1;
    const isWaiting = (): boolean => this.#waiting.has(request) || this.#reserved.has(request);
    const { signal } = this.#stopOpenings;
    try {
      const opened = await this.host.open(request, { signal, onTaken: endClaim, isWaiting });
      if ('pooled' in opened) this.#adopt(this.host.adopt(opened, this), request);
      else if (!signal.aborted) this.#fail(request, (one) => one.resolve(opened));
    } catch (error) {
      if (!signal.aborted) this.#fail(request, (one) => one.reject(error));
    }
    endClaim();
    this.#openings -= 1;
    this.dispatch();
  }

  #adopt(worker: SharedWorker, request: Request): void {
    this.workers.add(worker);
    if (this.#reserved.delete(request)) worker.add(request);
  }

  /** Each item that the worker would have taken would meet the same failure in a worker of its own. */
  #fail(request: Request, tell: (request: Request) => void): void {
    this.#hasFailed = true;
    const failed = this.#reserved.has(request)
      ? [request]
      : this.#waiting.values().take(request.work.runningMax).toArray();
    for (const one of failed) {
      this.withdraw(one);
      tell(one);
    }
  }
}
