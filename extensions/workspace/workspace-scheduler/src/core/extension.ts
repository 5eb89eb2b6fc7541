import { assertNever } from '@das/kernel';
import {
  type AssignerState,
  type JobChange,
  type JobExtension,
  type SchedulerExtension,
  lostNode,
  recordCause,
} from '@das/scheduler/core';
import { describeNode, findPending, givesWay, listPreferred, updateEstimates } from './admission.js';
import { beginAttempt, closeAttempt, describeAttempt, recordPace } from './attempts.js';
import { explainIdleRemoteNodes } from './idle-nodes.js';
import { planNextParts } from './next-parts.js';
import { correctLoad, explanations } from './progress.js';
import { findNextReview } from './remote-benefit.js';
import { announceFit, handleReturn, recordRemoteCommit, verifyRemoteFailure } from './reports.js';
import { planTakeBacks, recordRemoteProgress } from './take-backs.js';
import { describeFailure, findAwaited, hasLocalNode } from './verdict.js';
import { WorkspaceJob } from './workspace-job.js';

/** Gives the scheduler the rules of workspace jobs. */
export const workspaceScheduler: SchedulerExtension = {
  createJob(state, record, counts, before) {
    const job = new WorkspaceJob(record, counts, before);
    job.extension = createExtension(state, job);
    return job;
  },
};

const createExtension = (state: AssignerState, job: WorkspaceJob): JobExtension => ({
  observe: (change, now) => observe(state, job, change, now),
  handleReturn: (live, returned, now) => handleReturn(state, job, live, returned, now),
  closeAttempt: (live, part, unstarted) => closeAttempt(job, live, part, unstarted),
  describeNode: (node) => describeNode(job, node),
  describeAttempt: (live) => describeAttempt(job, live),
  listPreferred: () => listPreferred(job),
  givesWay: (node) => givesWay(job, node),
  findPending: (node) => findPending(job, node),
  finishPlan(assign, now) {
    if (job.fits.limited.size === 0) return;
    planNextParts(state, job, assign, now);
    planTakeBacks(state, job, now);
    explainIdleRemoteNodes(state, job);
  },
  findNextReview: (now) => findNextReview(job, now),
  findAwaited: (now) => findAwaited(state, job, now),
  describeFailure: (refusals) => describeFailure(job, refusals),
  explainWaiting: (topic, now) => explanations[topic](state, job, now),
  correctLoad: (load) => correctLoad(state, job, load),
});

function observe(state: AssignerState, job: WorkspaceJob, change: JobChange, now: number): void {
  switch (change.kind) {
    case 'reviewStarted':
      if (job.fits.limited.size > 0) job.fits.hasLocalNode = hasLocalNode(state, job, now);
      return;
    case 'readyUpdated':
      return updateEstimates(state, job, now);
    case 'fitChanged':
      return announceFit(state, job, change);
    case 'nodeLost':
      if (job.fits.isRemote(change.node)) recordCause(state, job, change.node, lostNode);
      return;
    case 'attemptAdded':
      return beginAttempt(state, job, change, now);
    case 'attemptReported':
      return recordRemoteProgress(state, job, change.live, change.reported);
    case 'commitReported':
      return recordRemoteCommit(state, job, change.commit, now);
    case 'partCommitted':
      verifyRemoteFailure(state, job, change.commit, now);
      return recordPace(job, change.live, change.commit);
    default:
      assertNever(change);
  }
}
