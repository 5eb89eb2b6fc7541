import type { Assignment, NodeAttempt } from '@das/contracts';
import type { PooledWorker } from '@das/workers';

export type AttemptProgress = Pick<
  NodeAttempt,
  'items' | 'runningMs' | 'itemMs' | 'importing' | 'usesLocks' | 'remoteProgress'
>;

/** Measures the progress of one attempt. Workers do not record when an item starts, so that time is as exact as the interval of the reads. */
export class ProgressMeter {
  #startedMs: number | undefined;
  #current: { at?: number; importing: boolean; sinceMs: number } = { importing: false, sinceMs: 0 };

  /** Records that the attempt has got its worker. */
  start(nowMs: number): void {
    this.#startedMs = this.#current.sinceMs = nowMs;
  }

  /** Records that a recall has made the running items a new attempt. The time of the current item continues. */
  restart(beganMs: number): void {
    this.#startedMs = beganMs;
  }

  read(
    part: Pick<Assignment, 'kind' | 'from' | 'to'>,
    worker: PooledWorker | undefined,
    nowMs: number,
  ): AttemptProgress {
    if (this.#startedMs === undefined) return { items: 0, runningMs: 0 };
    const { item } = worker?.runtime.readPosition() ?? {};
    const { kind, from, to } = part;
    const items = kind === 'map' && item !== undefined ? Math.min(Math.max(item - from, 0), to - from) : 0;
    const importing = worker?.loaded === false;
    const hasMoved = from + items !== (this.#current.at ?? from) || (this.#current.importing && !importing);
    this.#current = { at: from + items, importing, sinceMs: hasMoved ? nowMs : this.#current.sinceMs };
    const times = { runningMs: nowMs - this.#startedMs, itemMs: nowMs - this.#current.sinceMs };
    return { items, ...times, ...(importing && { importing }) };
  }
}
