import { spareReasons } from '@das/contracts';
import type { AssignerState, LiveAttempt, TrackedNode } from '../state.js';
import { canRun } from './compatibility.js';
import { endAttempt, runsOnce } from '../parts.js';
import { countOpen } from '../queues/tracked-node.js';
import { countAttemptSlots } from '../slots.js';
import { findRoom } from './room.js';

/**
 * Time for which an attempt may wait for a slot of its node while another node has a free slot (ms). The leader plans much shorter waits.
 * So a longer wait means that an earlier attempt on the node takes longer than expected.
 */
const queuedMaxMs = 2_000;

/**
 * Ends attempts that have waited too long for a slot while other nodes have free slots. The next plan can then assign their parts to those
 * nodes. Does not end the attempt of a command that must run only once, because the command may have just started. A wide attempt moves
 * only to a node on which it can start at once.
 */
export function moveLateAttempts(state: AssignerState, { node, live }: TrackedNode, now: number): void {
  const isLate = ({ queuedSince }: LiveAttempt): boolean =>
    queuedSince !== undefined && now - queuedSince >= queuedMaxMs;
  const late = [...live.values()].filter((attempt) => isLate(attempt) && !runsOnce(state, attempt));
  const taken = new Map<TrackedNode, number>();
  const countFree = (other: TrackedNode): number => other.slots - countOpen(other) - (taken.get(other) ?? 0);
  for (const attempt of late) {
    const job = state.jobs.get(attempt.ref.job);
    const part = job?.parts.get(attempt.ref.part);
    if (job === undefined || part === undefined) continue;
    const countNeeded = (other: TrackedNode): number => countAttemptSlots(job, other, part);
    const fits = (other: TrackedNode): boolean =>
      countFree(other) >= countNeeded(other) &&
      canRun(job, other, now) &&
      job.copying.permits(other, part) &&
      findRoom(other, job, part) === 'fits';
    const target = state.rooms.listBest(now, fits).find(fits);
    if (target === undefined) continue;
    taken.set(target, (taken.get(target) ?? 0) + countNeeded(target));
    part.avoid = node;
    state.stops.push({ node, attempts: [attempt.ref] });
    endAttempt(state, attempt, spareReasons.moved, now);
  }
}
