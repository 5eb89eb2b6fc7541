import type {
  AbandonedAttempt,
  Assignment,
  CommittedAttempt,
  EndedAttempt,
  Failure,
  NodeAttempt,
  Waiting,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { Fit, FitEvent } from './tracker/fit-transitions.js';
import type { Refusal, Verdict } from './tracker/job-fits.js';
import type { TrackedPart } from './tracker/job-parts.js';
import type { LiveAttempt, TrackedNode } from './tracker/tracked-node.js';

/**
 * The further rules of a job that does not run in a sandbox. The assigner knows them only through this interface.
 * A sandboxed job has no extension, so its reader can skip every call of `job.extension`.
 */
export interface JobExtension {
  // For `apply`.
  observe(change: JobChange, now: number): void;
  /** Ends an attempt that its node has returned. Returns false if the usual rules must do that. */
  handleReturn(live: LiveAttempt, returned: Returned, now: number): boolean;
  /** Is called when an attempt ends without a commit. Returns further fields for the store. */
  closeAttempt(live: LiveAttempt, part: TrackedPart, unstarted: boolean): Partial<EndedAttempt>;

  // For `plan`.
  describeNode(node: NodeId): NodeTerms;
  describeAttempt(live: LiveAttempt): AttemptTerms;
  /** Returns the nodes that get a part before all others. */
  listPreferred(): readonly NodeId[];
  /** Returns whether a node that could run the job must leave the waiting parts to other nodes. */
  givesWay(node: TrackedNode): boolean;
  /** Returns the pending part that the node gets next. Returns undefined if it gets a new part. */
  findPending(node: NodeId): TrackedPart | undefined;
  /** Is called when all free slots have their parts. `assign` gives a node one more. */
  finishPlan(assign: (node: TrackedNode) => void, now: number): void;
  /** Returns the time at which a plan must look at the job even without an event, or Infinity. */
  findNextReview(now: number): number;

  // For a job that no available node can run.
  /** Returns what the job waits for without a limit. */
  findAwaited(now: number): Omit<Verdict, 'refusals'> | undefined;
  /** Returns the failure of the job if the refusals are final. */
  describeFailure(refusals: readonly Refusal[]): Failure | undefined;

  // For the clients of the job.
  /** Returns a reason that takes the place of the usual one. */
  explainWaiting(topic: WaitingTopic, now: number): Waiting | undefined;
  /** Corrects the number of running attempts, and of the slots from which the remaining time is estimated. */
  correctLoad(load: JobLoad): JobLoad;
}

export type Returned = AbandonedAttempt & { readonly reason: string };

export type JobChange =
  /** A plan begins to look at the job. */
  | { readonly kind: 'reviewStarted' }
  /** The plan has decided whether the job waits for a slot. */
  | { readonly kind: 'readyUpdated' }
  | { readonly kind: 'fitChanged'; readonly node: NodeId; readonly before: Fit; readonly event: FitEvent }
  | { readonly kind: 'nodeLost'; readonly node: NodeId }
  | { readonly kind: 'attemptAdded'; readonly live: LiveAttempt; readonly part: TrackedPart; readonly source: Source }
  | { readonly kind: 'attemptReported'; readonly live: LiveAttempt; readonly reported: NodeAttempt }
  /** A node reports a commit, possibly for the second time. */
  | { readonly kind: 'commitReported'; readonly commit: CommittedAttempt }
  /** The commit is new, and its part is about to be removed. */
  | { readonly kind: 'partCommitted'; readonly commit: CommittedAttempt; readonly live: LiveAttempt };

/**
 * A plan gives a pending part a slot, one that another job lends, or an extra attempt. All `other` attempts continue or repeat an earlier
 * assignment.
 */
export type Source = 'slot' | 'loan' | 'extra' | 'other';

export interface NodeTerms {
  /** The node gets a part only if no other node has a free slot. */
  readonly isLastChoice: boolean;
  /** Its first items take long, so its parts are as small as possible. */
  readonly startsSlowly: boolean;
  /** Its speed, as a share of the usual one. */
  readonly pace: number;
  /** No other attempt of a part may run at the same time as one on this node. */
  readonly forbidsSpeculation: boolean;
  /** The job has reason to count on the node, even if it is drained. */
  readonly isExpected: boolean;
}

export interface AttemptTerms {
  /** Further fields for the store. */
  readonly saved: Pick<Assignment, 'remoteUse'>;
  /** Further fields for the node. */
  readonly sent: Pick<Assignment, 'remoteUse' | 'confirmedCodes'>;
  /** Its heartbeats do not show that its node can run the job. */
  readonly isInconclusive: boolean;
  /** Its duration must not change the time per item. */
  readonly isUntypical: boolean;
}

/** The job as a whole is held up; no node can run it; all slots are busy; or its attempts run, but slowly. */
export type WaitingTopic = 'job' | 'nodes' | 'slots' | 'attempts';

export interface JobLoad {
  readonly running: number;
  readonly slots: number;
}
