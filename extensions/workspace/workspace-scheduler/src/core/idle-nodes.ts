import { countWaitingItems } from './remote-benefit.js';
import {
  type AssignerState,
  type Delay,
  type TrackedNode,
  getAttemptsMax,
  recordCause,
  toDelay,
} from '@das/scheduler/core';
import { type WorkspaceJob, listRemoteNodes } from './workspace-job.js';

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
