import type { BodyOf, Member, jobChanged, jobEnded } from '@das/contracts';
import type { SchedulerEvent } from './scheduler-types.js';

/** Interval at which a job-splitter reports to the elector that it can lead (ms). After three missing reports, the node resigns as leader. */
export const splitterHeartbeatMs = 500;
/** Interval of the event `tick` (ms). */
export const tickMs = 500;
/** Timeout of a request that assigns parts to a node (ms). */
export const assignTimeoutMs = 2_000;

/** Converts the announcement `store.job-changed` to an event. It contains a new job or new items, so the leader need not read them. */
export function toJobChangedEvent({ job, created, added, lines, part }: BodyOf<typeof jobChanged>): SchedulerEvent {
  if (added !== undefined) return { kind: 'itemsAdded', job, ...added, lines, part };
  return created === undefined ? { kind: 'jobChanged', job } : { kind: 'jobCreated', record: created, lines, part };
}

/** Converts the announcement `store.job-ended` to an event. If only earlier generations have ended, the leader must read the job again. */
export function toJobEndedEvent({ job, belowGeneration, state }: BodyOf<typeof jobEnded>): SchedulerEvent {
  if (belowGeneration !== undefined) return { kind: 'jobsStale', jobs: [job] };
  return { kind: 'jobRemoved', job, succeeded: state === 'succeeded' };
}

/**
 * Converts the report that a member is dead or has left to an event. Recent heartbeats outweigh the report of a death, which can be false.
 * They also outweigh a report that `mayBeOutdated`.
 */
export function toNodeLostEvent(
  { node, state }: Pick<Member, 'node' | 'state'>,
  mayBeOutdated = false,
): SchedulerEvent {
  const isUnconfirmed = mayBeOutdated || state === 'dead';
  return { kind: 'nodeLost', node, reason: state === 'dead' ? 'it does not respond' : 'it has stopped', isUnconfirmed };
}
