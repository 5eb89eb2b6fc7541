import type { Assignment, AttemptFinished } from '@das/contracts';
import { type NodeId, deleteOldest } from '@das/kernel';
import type { AttemptKey } from './attempt.js';
import type { AttemptReport } from './commit.js';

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
