import { countWaitingItems } from './remote-benefit.js';
import { getAttemptsMax } from '../assigner/conditions/usable-slots.js';
import { type Delay, recordCause, toDelay } from '../assigner/fit/causes.js';
import type { AssignerState } from '../assigner/state.js';
import { type WorkspaceJob, listRemoteNodes } from './workspace-job.js';
import type { TrackedNode } from '../assigner/tracker/tracked-node.js';

/** Records why a remote node has not begun, although the job has enough work for it. Must be called after the plan has assigned all work. */
export function explainIdleRemoteNodes(state: AssignerState, job: WorkspaceJob): void {
  if (!job.fits.remoteBenefit.hasBacklog) return;
  for (const remote of listRemoteNodes(state, job)) {
    const delay = job.fits.get(remote.node).kind === 'needsRemote' ? findDelay(job, remote) : undefined;
    if (delay !== undefined) recordCause(state, job, remote.node, toDelay(delay));
  }
}

function findDelay(job: WorkspaceJob, { node, live }: TrackedNode): Delay | undefined {
  const { remoteBenefit, hasOnlyPinnedWork } = job.fits;
  if (hasOnlyPinnedWork) return 'pinned';
  if (countWaitingItems(job) === 0) return undefined;
  if (job.attempts.count >= getAttemptsMax(job)) return 'limit';
  if (!remoteBenefit.wantsColdNode) return 'costly';
  if (!remoteBenefit.admitsColdNode) return 'turn';
  return live.size > job.attempts.countOn(node) ? 'busy' : undefined;
}
