export { failFastThreshold } from './core/assigner/tracker/job-results.js';
export { apply } from './core/assigner/events.js';
export { plan } from './core/assigner/plan.js';
export { defaultAssignerConfig, type AssignerConfig } from './core/assigner/config.js';
export { toPermanentFailure } from './core/assigner/tracker/store-errors.js';
export {
  onCoordinator,
  resignTerm,
  createLeadership,
  onTermEnded,
  onTermRead,
  type Leadership,
  type LeadershipEffect,
} from './core/leadership.js';
export {
  assignTimeoutMs,
  splitterHeartbeatMs,
  tickMs,
  toJobChangedEvent,
  toJobEndedEvent,
  toNodeLostEvent,
} from './core/messages.js';
export { SchedulerExtension } from './core/assigner/state.js';
export { ReviewTimer } from './core/review-timer.js';
export { toFirstAssignment } from './core/first-assignment.js';
export { stepScheduler, createScheduler } from './core/scheduler.js';
export {
  pollMs,
  saveTimeoutMs,
  type LoadedJob,
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerState,
} from './core/scheduler-types.js';
export { collectProgress } from './core/assigner/progress.js';
export { countWantedSlots } from './core/assigner/capacity/wanted-slots.js';
export { listWaiting } from './core/assigner/conditions/waiting.js';
export type { MetricEvent } from './core/assigner/metric-events.js';
export type { AdmittedHeartbeat } from './core/assigner/nodes.js';
