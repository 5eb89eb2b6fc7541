// The entry `@das/scheduler/core`: the parts of the assigner from which a `SchedulerExtension` builds its rules.
export { countNextItems } from './assigner/capacity/next-items.js';
export { canCut, findNextPending, hasWork, mayStartAttempt } from './assigner/conditions/ready-jobs.js';
export { countHostRoom } from './assigner/conditions/room.js';
export { countUsableSlots, getAttemptsMax } from './assigner/conditions/usable-slots.js';
export { nodeWaitMsMax } from './assigner/config.js';
export { returnPart } from './assigner/events.js';
export type {
  AttemptTerms,
  JobChange,
  JobExtension,
  JobLoad,
  NodeTerms,
  Returned,
  Source,
  WaitingTopic,
} from './assigner/extension.js';
export { mustRetryFirst } from './assigner/failed-items.js';
export { canAssign, listWithheld, takesWork } from './assigner/fit/admission.js';
export { type Delay, lostNode, recordCause, saveFit, toDelay, toNodeCause } from './assigner/fit/causes.js';
export { applyFit, getEpoch } from './assigner/fit/reports.js';
export { namesHosts } from './assigner/fit/sentences.js';
export { awaitsNewNodes, isDown } from './assigner/fit/verdict.js';
export { endAttempt } from './assigner/parts.js';
export type { Plan } from './assigner/plan.js';
export { PendingParts } from './assigner/queues/pending-parts.js';
export { RankedQueue } from './assigner/queues/ranked-queue.js';
export { countJobSlots } from './assigner/slots.js';
export type { AssignerState, SchedulerExtension } from './assigner/state.js';
export { type Fit, type FitEvent, isExcluded, isHeld, toStoredFit } from './assigner/tracker/fit-transitions.js';
export { type Refusal, type Verdict, JobFits } from './assigner/tracker/job-fits.js';
export { type PartFacts, type TrackedPart, JobParts } from './assigner/tracker/job-parts.js';
export { TrackedJob } from './assigner/tracker/tracked-job.js';
export { type LiveAttempt, type TrackedNode, countFree } from './assigner/tracker/tracked-node.js';
