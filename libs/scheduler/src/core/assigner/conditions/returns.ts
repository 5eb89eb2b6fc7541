import { limits } from '@das/contracts';
import { type AssignerState, type LiveAttempt, type TrackedJob, toAttemptKey } from '../state.js';
import { isPlacedOn, notify, returnsMax } from './compatibility.js';

/**
 * Handles a part that its node returned without a result, for example because the disk of the node is full. If another node can run the
 * job, the returning node gets no part of the job for a short time. Then it gets one part at a time, until an item succeeds. After
 * {@link returnsMax} returns in a row, the node is treated as if it could not run the job.
 */
export function recordReturn(
  state: AssignerState,
  job: TrackedJob,
  live: LiveAttempt,
  reason: string,
  now: number,
): void {
  const known = job.incompatible.get(live.node);
  // After a node has returned a part of the job, it receives only test attempts of this job. If it returns another attempt, that attempt
  // was sent earlier and does not count.
  if (known !== undefined && (known.returns === undefined || known.trial !== toAttemptKey(live.ref))) return;
  if (!hasOtherNode(state, job, live)) return;
  const returns = (known?.returns ?? 0) + 1;
  const message = reason.slice(0, limits.messageChars);
  job.incompatible.set(live.node, {
    reason: { code: 'PART_RETURNED', message, node: live.node },
    askedAt: now,
    trial: undefined,
    returns,
  });
  if (returns === returnsMax)
    notify(state, job, `${live.node} returned ${returns} parts of this job in a row: ${reason}`);
}

/** Returns whether another available node can possibly run the job. */
function hasOtherNode({ nodes }: AssignerState, job: TrackedJob, live: LiveAttempt): boolean {
  for (const node of nodes.values()) {
    const refusal = job.incompatible.get(node.node);
    const isRefusing = refusal !== undefined && refusal.returns === undefined;
    if (node.node !== live.node && node.slots > 0 && !node.draining && !isRefusing && isPlacedOn(job, node))
      return true;
  }
  return false;
}
