/* Decides which earlier jobs of a series count for a new one (ADR 26). */
import {
  type JobCounts,
  type JobRecord,
  type JobSpec,
  type SeriesJob,
  getOpenInput,
  isJobEnded,
  isOutdated,
} from '@das/contracts';

/** An earlier job, as its client and the store know it. */
export interface EarlierFacts {
  readonly entry: Omit<SeriesJob, 'job'>;
  readonly record: Pick<JobRecord, 'state' | 'cut' | 'failure'> & {
    readonly spec: Pick<JobSpec, 'input' | 'command'> & {
      readonly options: Pick<JobSpec['options'], 'speculativeAttempts'>;
    };
  };
  readonly counts: Pick<JobCounts, 'committed' | 'failed'> | undefined;
}

/** Returns whether a new job must run no item of this one. A live pipe gets its items later, so it is exempt. */
export const isConflictingJob = ({ entry, record }: EarlierFacts): boolean =>
  (entry.isOpen === true || !isJobEnded(record.state)) && getOpenInput(record.spec) === undefined;

/** Returns whether the client has found items in the journals or the records of a job. */
export const hasLeftovers = ({
  finished,
  interrupted,
  uncertain,
  unflushed,
  inDoubt,
}: EarlierFacts['entry']): boolean => (finished ?? interrupted ?? uncertain ?? unflushed ?? inDoubt) !== undefined;

/** Returns whether a job has started or kept an item. Without journals, each part that the leader has cut may have started. */
export function hasBegun({ entry, record, counts }: EarlierFacts): boolean {
  const { spec, cut } = record;
  if (entry.hasBegunRemotely === true || isOutdated(record)) return true;
  const hasJournals = spec.command?.perItem === true && spec.options.speculativeAttempts !== true;
  return (counts?.committed ?? 0) + (counts?.failed ?? 0) > 0 || hasLeftovers(entry) || (!hasJournals && cut > 0);
}

/** The search through the earlier jobs, newest first. */
export interface Search {
  /** Whether a newer job has had its say. */
  readonly hasSource: boolean;
  /** Whether the job that the new one resubmits is still to come. */
  readonly awaitsResubmitted: boolean;
}

/**
 * Returns what to do with the next job. `facts` is undefined if it was deleted. The items of such a job are unknown, so no older result
 * counts. If it would have decided first, running all items would surprise the person.
 */
export function decideSearch(
  facts: EarlierFacts | undefined,
  { hasSource, awaitsResubmitted }: Search,
): 'read' | 'skip' | 'stop' | 'refuse' {
  if (facts !== undefined) return isConflictingJob(facts) || hasBegun(facts) ? 'read' : 'skip';
  return awaitsResubmitted || !hasSource ? 'refuse' : 'stop';
}
