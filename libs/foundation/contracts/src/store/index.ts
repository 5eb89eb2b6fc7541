/*
 * Requests that the results-store handles (`das.v1.store.*`). Only the results-store decides which node gets a term, and whether a commit
 * succeeds.
 */
export {
  type AttemptRef,
  type AttemptTiming,
  type JobAttempt,
  type Range,
  attemptRefSchema,
  attemptTimingSchema,
  phaseIndex,
  phasesSchema,
  rangeSchema,
  checkedAttemptsMax,
  jobAttemptSchema,
} from './attempt.js';
export * from './command-output.js';
export * from './sessions.js';
export * from './ended-jobs.js';
export * from './consumer-groups.js';
export * from './set-aside-jobs.js';
export * from './events.js';
export * from './input.js';
export * from './job-changes.js';
export * from './job-metrics.js';
export * from './job-outcomes.js';
export * from './leader.js';
export * from './live-attempts.js';
export * from './locks.js';
export * from './nodes.js';
export * from './objects.js';
export * from './outputs.js';
export * from './starts.js';
export * from './timeline.js';
export * from './tokens.js';
export * from './unreadable.js';
export * from './views.js';
export * from './terms.js';
