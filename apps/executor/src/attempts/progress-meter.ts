import type { Assignment, NodeAttempt } from '@das/contracts';
import type { PooledWorker } from '@das/workers';

export type AttemptProgress = Pick<NodeAttempt, 'items' | 'runningMs' | 'itemMs' | 'importing' | 'usesLocks'>;

/** Measures the progress of one attempt. Workers do not record when an item starts, so that time is as exact as the interval of the reads. */
export class ProgressMeter {
  #startedMs: number | undefined;
  #current = { items: 0, importing: false, sinceMs: 0 };

  constructor(private readonly part: Pick<Assignment, 'kind' | 'from' | 'to'>) {}

  /** Records that the attempt has got its worker. */
  start(nowMs: number): void {
    this.#startedMs = this.#current.sinceMs = nowMs;
  }

  read(worker: PooledWorker | undefined, nowMs: number): AttemptProgress {
    if (this.#startedMs === undefined) return { items: 0, runningMs: 0 };
    const { item } = worker?.runtime.readPosition() ?? {};
    const { kind, from, to } = this.part;
    const items = kind === 'map' && item !== undefined ? Math.min(Math.max(item - from, 0), to - from) : 0;
    const importing = worker?.loaded === false;
    const hasMoved = items !== this.#current.items || (this.#current.importing && !importing);
    this.#current = { items, importing, sinceMs: hasMoved ? nowMs : this.#current.sinceMs };
    const times = { runningMs: nowMs - this.#startedMs, itemMs: nowMs - this.#current.sinceMs };
    return { items, ...times, ...(importing && { importing }) };
  }
}
