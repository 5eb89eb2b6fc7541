import { deleteOldest } from '@das/kernel';

/** Why a worker was stopped although its job could still use it. */
export type EvictionCause = 'memory' | 'count';

/** Number of replaced workers after which a user should know about it. */
const restartsBeforeWarning = 3;
/** Evictions that are further apart than this are no repetition (ms). */
export const evictionsApartMs = 300_000;
/** Maximum number of bindings that are remembered. */
const bindingsMax = 1_000;

interface Evicted {
  readonly cause: EvictionCause;
  readonly atMs: number;
  /** Number of evicted workers that no new worker has replaced yet. */
  readonly open: number;
  readonly restarts: number;
}

/** Finds the jobs and worker keys whose workers are stopped and started again repeatedly. */
export class Evictions {
  readonly #byBinding = new Map<string, Evicted>();

  add(binding: string, cause: EvictionCause, nowMs: number): void {
    const { open = 0, restarts = 0 } = this.#findRecent(binding, nowMs) ?? {};
    this.#byBinding.delete(binding);
    this.#byBinding.set(binding, { cause, atMs: nowMs, open: open + 1, restarts });
    deleteOldest(this.#byBinding, bindingsMax);
  }

  /** Counts the start of a worker. Returns the cause once, when the starts have become a repetition. */
  addStart(binding: string, nowMs: number): EvictionCause | undefined {
    const evicted = this.#findRecent(binding, nowMs);
    if (evicted === undefined || evicted.open === 0) return undefined;
    const restarts = evicted.restarts + 1;
    this.#byBinding.set(binding, { ...evicted, open: evicted.open - 1, restarts });
    return restarts === restartsBeforeWarning ? evicted.cause : undefined;
  }

  #findRecent(binding: string, nowMs: number): Evicted | undefined {
    const evicted = this.#byBinding.get(binding);
    return evicted !== undefined && nowMs - evicted.atMs < evictionsApartMs ? evicted : undefined;
  }
}
