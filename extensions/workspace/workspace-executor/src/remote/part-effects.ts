import type { Assignment } from '@das/contracts';
import type { PooledWorker } from '@das/workers';
import type { RemoteJob } from './remote-job.js';

/**
 * Notes from which item on a remote part may have effects, and from which item on it has changes. An item with both can neither run again
 * nor keep its result if a later item is refused. So its part ends with it, and its changes return at once.
 */
export class PartEffects {
  #effectsFrom: number | undefined;
  #changesFrom: number | undefined;
  /** Set when the worker gets the items. */
  #worker: Pick<PooledWorker, 'runtime'> | undefined;
  #endsAfterItem = false;
  #hasEnded = false;

  constructor(
    private readonly part: Pick<Assignment, 'from' | 'to'>,
    private readonly job: Pick<RemoteJob, 'returnsEachItem'>,
  ) {}

  get hasBegun(): boolean {
    return this.#worker !== undefined;
  }

  /** Undefined if no item has an effect that the discarding of its changes does not undo. */
  get effectsFrom(): number | undefined {
    return this.hasBegun ? this.#effectsFrom : undefined;
  }

  /** The end of the items that have changed no file. */
  get intactUpTo(): number {
    return this.#changesFrom ?? this.part.to;
  }

  /** The end of the items that may have begun, unless the worker has ended the part itself. */
  get begunUpTo(): number {
    if (this.#worker === undefined || this.#hasEnded) return this.part.from;
    const { item, startedUpTo } = this.#worker.runtime.readPosition();
    return startedUpTo ?? (item !== undefined && this.#contains(item) ? item + 1 : this.part.to);
  }

  /** Must be called when the worker gets the items. Returns whether it must end the part after the first one. */
  begin(worker: Pick<PooledWorker, 'runtime'>): boolean {
    this.#worker = worker;
    return (this.#endsAfterItem = this.job.returnsEachItem);
  }

  /** Must be called if the worker has reported all items that it has begun. */
  end(): void {
    this.#hasEnded = true;
  }

  /** Must be called before an item reaches beyond its worker. Without `isRunning`, any item of the part may have done so. */
  addEffect(isRunning = false): void {
    this.#effectsFrom ??= this.#findItem(isRunning);
    this.#shortenParts(isRunning);
  }

  /** Like {@link addEffect}, for a change that is lost unless it returns. */
  addChange(isRunning = false): void {
    this.#changesFrom ??= this.#findItem(isRunning);
    this.#shortenParts(isRunning);
  }

  #shortenParts(isRunning: boolean): void {
    if (this.#effectsFrom === undefined || this.#changesFrom === undefined) return;
    this.job.returnsEachItem = true;
    // A stop costs the worker, so only the first such part of a node ends in this way.
    if (isRunning && !this.#endsAfterItem && this.begunUpTo < this.part.to) this.#worker?.runtime.requestStop('finish');
  }

  #findItem(isRunning: boolean): number {
    const item = isRunning ? this.#worker?.runtime.readPosition().item : undefined;
    return item !== undefined && this.#contains(item) ? item : this.part.from;
  }

  #contains(item: number): boolean {
    return item >= this.part.from && item < this.part.to;
  }
}
