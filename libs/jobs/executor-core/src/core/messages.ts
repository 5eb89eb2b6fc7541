import {
  type Assignment,
  type AttemptFinished,
  type BodyOf,
  type JobSpec,
  type NodeAttempt,
  divideSlots,
  type jobEnded,
} from '@das/contracts';
import { type NodeId, deleteOldest } from '@das/kernel';
import type { AttemptEntry, AttemptKey } from './attempt.js';
import type { ExecutorEvent, Verdict } from './executor-state.js';
import type { AttemptReport } from './commit.js';

/** Interval of the heartbeats of an executor (ms). */
export const heartbeatMs = 1_000;
/**
 * Minimum interval between two requests for the current term (ms). Without it, this node could send a request for every message of an
 * earlier leader.
 */
export const termReadMs = 2_000;

/** Converts the announcement `store.job-ended` to an event of the executor. */
export function toJobEndedEvent({ job, belowGeneration, state }: BodyOf<typeof jobEnded>): ExecutorEvent {
  return { kind: 'jobEnded', job, belowGeneration, succeeded: state === 'succeeded' };
}

/**
 * Returns whether a node that stops must accept an assignment, and then report for each attempt whether it may have started. A command that
 * runs once must not start on two nodes, so the leader needs this report before it assigns the command to another node.
 */
export const mustRefuseByReport = (verdict: Verdict, spec: JobSpec): boolean =>
  verdict === 'draining' && spec.command?.once === true;

/** Returns the entry of an attempt in a heartbeat. An attempt without a worker has no `progress`. */
export function toNodeAttempt(
  { state, assignment, slot }: AttemptEntry,
  progress: Pick<NodeAttempt, 'items' | 'runningMs'> = { items: 0, runningMs: 0 },
): NodeAttempt {
  const { job, generation, part, attempt, slots, isExtra, jobSlot, place } = assignment;
  const phase = state === 'queued' || state === 'running' ? state : 'committing';
  return {
    job,
    generation,
    part,
    attempt,
    phase,
    ...progress,
    slot,
    slots: place ? divideSlots(slots ?? 1, place) : slots,
    jobSlot,
    ...(isExtra === true && { isExtra }),
    ...(place && { hasPlace: true }),
  };
}

/**
 * Number of recent reports to keep. If a leader assigns an attempt that has already ended, the reporter sends the report of this attempt
 * again.
 */
const reportsMax = 1_024;
/** Maximum length of the reason for a returned attempt (characters). */
const reasonCharsMax = 200;

/** Reports to the leader how attempts ended. */
export class AttemptReporter {
  readonly #reports = new Map<AttemptKey, AttemptFinished>();

  constructor(
    private readonly node: NodeId,
    private readonly publish: (finished: AttemptFinished) => void,
  ) {}

  tell(key: AttemptKey, { job, generation, part, attempt, kind }: Assignment, report: AttemptReport): void {
    const reason = report.outcome === 'abandoned' &&
      report.reason && { reason: report.reason.slice(0, reasonCharsMax) };
    const finished = {
      attempt: { job, generation, part, attempt },
      kind,
      node: this.node,
      ...report,
      ...reason,
    };
    this.#reports.set(key, finished);
    deleteOldest(this.#reports, reportsMax);
    this.publish(finished);
  }

  repeat(key: AttemptKey): void {
    const finished = this.#reports.get(key);
    if (finished !== undefined) this.publish(finished);
  }
}
