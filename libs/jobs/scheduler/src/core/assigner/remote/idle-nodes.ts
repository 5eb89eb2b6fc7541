import { countWaitingItems, listRemoteNodes } from '../conditions/remote-benefit.js';
import { getAttemptsMax } from '../conditions/usable-slots.js';
import { type Delay, recordCause, toDelay } from '../fit/causes.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedNode } from '../tracker/tracked-node.js';

/** Records why a remote node has not begun, although the job has enough work for it. Must be called after the plan has assigned all work. */
export function explainIdleRemoteNodes(state: AssignerState, job: TrackedJob): void {
  if (!job.fits.remoteBenefit.hasBacklog) return;
  for (const remote of listRemoteNodes(state, job)) {
    const delay = job.fits.get(remote.node).kind === 'needsRemote' ? findDelay(job, remote) : undefined;
    if (delay !== undefined) recordCause(state, job, remote.node, toDelay(delay));
  }
}

function findDelay(job: TrackedJob, { node, live }: TrackedNode): Delay | undefined {
  const { remoteBenefit, hasOnlyPinnedWork } = job.fits;
  if (hasOnlyPinnedWork) return 'pinned';
  if (countWaitingItems(job) === 0) return undefined;
  if (job.attempts.count >= getAttemptsMax(job)) return 'limit';
  if (!remoteBenefit.wantsColdNode) return 'costly';
  if (!remoteBenefit.admitsColdNode) return 'turn';
  return live.size > job.attempts.countOn(node) ? 'busy' : undefined;
}
