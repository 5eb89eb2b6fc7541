import { countFree, isLoan, type LiveAttempt, type TrackedNode } from '../tracker/tracked-node.js';
import { countAttemptSlots, countJobSlots, findPartPlace, findWorkersMax } from '../slots.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedPart } from '../tracker/job-parts.js';

/**
 * - `fits`: the attempt can start at once.
 * - `full`: too few slots are free, or extra attempts have the memory. The attempt fits if the node gets no other work for some time.
 * - `blocked`: the attempt needs GPUs that are in use, or the slots of an attempt that is at least as wide. It gets them all at once when
 *   such an attempt ends, so other jobs can use the free slots. Or the job has all workers or slots that it may have on the node.
 */
export type CapacityStatus = 'fits' | 'full' | 'blocked';

/** Returns the room for a part of the job, next to the attempts that the node has. */
export function getCapacityStatus(node: TrackedNode, job: TrackedJob, part: TrackedPart | undefined): CapacityStatus {
  const { gpus = 0 } = job.record.spec.options;
  const slots = countAttemptSlots(job, node, part);
  if (gpus > 0 && gpus > countFreeGpus(node)) return 'blocked';
  if (hasAllWorkers(job, node) || slots > countHostRoom(job, node)) return 'blocked';
  const place = findPartPlace(job, part);
  if (place !== undefined && node.places.countSpare(place) > 0) return 'fits';
  if (countFree(node) >= slots) return lacksMemory(node, job) ? 'full' : 'fits';
  const wideSlots = slots <= 1 ? 0 : sumRunning(node, (live) => (live.slots >= slots ? live.slots : 0));
  return wideSlots + slots > node.slots ? 'blocked' : 'full';
}

export const hasAllWorkers = (job: TrackedJob, node: TrackedNode): boolean =>
  job.attempts.countOn(node.node) >= (findWorkersMax(job, node) ?? Number.POSITIVE_INFINITY);

/** Returns how many further slots the option `hosts` leaves to the job on the node. It is Infinity if only the node limits them. */
export function countHostRoom(job: TrackedJob, node: TrackedNode): number {
  const { job: id, options } = job.record.spec;
  if (options.hosts === undefined || countJobSlots(job, node) === node.slots) return Number.POSITIVE_INFINITY;
  return countJobSlots(job, node) - sumRunning(node, ({ ref, slots }) => (ref.job === id ? slots : 0));
}

export const countFreeGpus = (node: TrackedNode): number => node.gpus - sumRunning(node, ({ gpus }) => gpus);

/** Returns the memory of the node that no running attempt has reserved (bytes). A loan has only the reservation of its lender. */
export const countUnreservedBytes = (node: TrackedNode): number =>
  (node.workerMemoryBytes ?? Number.MAX_SAFE_INTEGER) -
  sumRunning(node, (live) => (isLoan(live) ? 0 : live.memoryBytes / (live.place?.perWorker ?? 1)));

/** Free slots stand for free memory, unless extra attempts have reserved it. */
function lacksMemory(node: TrackedNode, job: TrackedJob): boolean {
  const bytes = job.record.spec.options.limits?.memoryBytes;
  if (bytes === undefined || ![...node.extras].some(({ memoryBytes }) => memoryBytes > 0)) return false;
  return bytes > countUnreservedBytes(node);
}

const sumRunning = (node: TrackedNode, count: (live: LiveAttempt) => number): number =>
  [...node.live.values()].reduce((sum, live) => (live.committing ? sum : sum + count(live)), 0);
