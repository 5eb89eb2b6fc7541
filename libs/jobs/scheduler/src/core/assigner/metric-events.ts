/**
 * Why an attempt ended without a commit. A node has `returned` it, the store has `refused` its commit, the attempt or its node is lost, or
 * it `gaveWay` as a speculative attempt or in a take-back. The leader must have no `other` cause. Attempts that end with their job or part do
 * not count.
 */
export type EndCause = 'returned' | 'refused' | 'attemptLost' | 'nodeLost' | 'gaveWay' | 'other';

/**
 * Why the leader reads open parts. `newState` follows an election or a save with an unknown result. `newJob` is the first read of a job
 * that its announcement did not contain. A range is `outdated` if it has changed during a read.
 * All other causes show that the leader and the store disagree.
 */
export type ReadCause =
  | 'newState'
  | 'newJob'
  | 'staleJob'
  | 'storeError'
  | 'refusedEntry'
  | 'staleAttempt'
  | 'unprovenReport'
  | 'alreadyCommitted'
  | 'unknownPart'
  | 'outdated'
  | 'lateReply'
  | 'poll';

/** Something that the metrics count. The caller of the scheduler removes each incident from `AssignerState.incidents`. */
export type MetricEvent =
  | { readonly kind: 'attemptEnded'; readonly cause: EndCause }
  | { readonly kind: 'jobRead' | 'rangeRead'; readonly cause: ReadCause };
