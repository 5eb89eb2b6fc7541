/* Decides which idle workers give their memory to the running ones (ADR 7). */

/** An idle worker with its measured memory. */
export interface MeasuredWorker<Id> {
  readonly id: Id;
  readonly bytes: number;
  readonly idleMs: number;
  /** The worker already runs its exit handlers. */
  readonly isRetiring: boolean;
}

/** One measurement of a node (bytes). */
export interface MemoryUse {
  /** The limit for all workers together. */
  readonly totalBytes: number;
  /** The memory of all workers, including the idle ones. */
  readonly usedBytes: number;
  /** The memory that the machine has available. Other programs can leave less than the limit promises. */
  readonly availableBytes: number;
  readonly workers: number;
}

export interface MemoryPlan<Id> {
  readonly stop: readonly Id[];
  /** The workers exceed their limit already, so the stopped ones get no time for exit handlers. */
  readonly isUrgent: boolean;
  /** Time until the next measurement (ms). */
  readonly pauseMs: number;
}

/** The memory that stays free for the growth of running items: a share of the limit, up to a maximum. */
const headroom = { share: 1 / 8, bytesMax: 2 ** 30 };
/** A worker that was idle for less than this probably waits for its next part, so it gives way only if that is urgent (ms). */
export const betweenPartsMs = 1_000;
/** The next measurement is due when items that grow at this speed would use up the free memory. One core fills about half as much. */
const growthBytesPerMs = 4 * 2 ** 20;
/** Bounds for the pause between two measurements (ms). A measurement reads some files for each worker. */
const pause = { msMin: 50, msPerWorker: 2, msMax: 2_000 };

/** Returns the least recently used idle workers whose end restores the headroom, as far as they can. */
export function planIdleMemory<Id>(idle: readonly MeasuredWorker<Id>[], use: MemoryUse): MemoryPlan<Id> {
  const freeBytes = Math.min(use.totalBytes - use.usedBytes, use.availableBytes);
  const spareBytes = freeBytes - Math.min(headroom.share * use.totalBytes, headroom.bytesMax);
  const isUrgent = freeBytes < 0;
  const candidates = idle
    .filter(({ idleMs, isRetiring }) => isUrgent || isRetiring || idleMs >= betweenPartsMs)
    .sort((one, other) => Number(other.isRetiring) - Number(one.isRetiring) || other.idleMs - one.idleMs);
  const stop: Id[] = [];
  let missingBytes = -spareBytes;
  for (const { id, bytes } of candidates) {
    if (missingBytes <= 0) break;
    stop.push(id);
    missingBytes -= bytes;
  }
  const pauseMs = Math.max(pause.msMin, pause.msPerWorker * use.workers, spareBytes / growthBytesPerMs);
  return { stop, isUrgent, pauseMs: Math.min(pause.msMax, pauseMs) };
}
