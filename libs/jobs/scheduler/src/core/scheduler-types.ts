import type {
  AttemptRef,
  Failure,
  JobCounts,
  JobRecord,
  NodeFit,
  OpenPart,
  ReplyOf,
  RequestOf,
  advanceJob,
  assignParts,
  stopAttempts,
  savePlan,
  wakeJobs,
} from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { AssignerEvent } from './assigner/events.js';
import type { Plan } from './assigner/plan.js';
import type { JobNote } from './assigner/tracker/outbox.js';
import type { RangeRead } from './assigner/tracker/job-reads.js';
import type { AssignerState } from './assigner/state.js';

/** A job as loaded from the store. */
export interface LoadedJob {
  readonly record: JobRecord;
  readonly counts: JobCounts;
}

/** The state of the scheduler for one term. `stepScheduler` changes it in place, because its jobs are too large to copy for every event. */
export interface SchedulerState {
  readonly term: number;
  readonly leader: NodeId;
  assigner: AssignerState;
  /** Received events that are not applied yet, see {@link queuedMax}. */
  queue: AssignerEvent[];
  /** The nodes for which `queue` possibly has the event `nodeLost`. */
  readonly queuedLosses: Set<NodeId>;
  /**
   * The plan `planned` is being saved. Its assignments are sent after the save. The plans in `rest` are saved next. No new plan is made
   * until all of them are saved.
   */
  saving:
    | { readonly writeSeq: number; readonly since: number; readonly planned: Plan; readonly rest: readonly Plan[] }
    | undefined;
  /** Jobs of the current page that the poll must still read. They are read one at a time. */
  polling: Array<LoadedJob | JobId> | undefined;
  /** The jobs that the pages of the current poll have listed, and the position of its next page, if there is one. */
  pages: {
    readonly listed: Set<JobId>;
    after: JobId | undefined;
    /** Set while the poll reads the urgent jobs, with the position of their next page. */
    urgent?: { readonly after: JobId | undefined } | undefined;
  };
  /** True while the current poll is paused because too many events are waiting in `queue`. */
  isPollPaused: boolean;
  /** A request for delayed jobs is in progress. */
  isWaking: boolean;
  /** Number of events `poll` since the last one that was due. */
  pollTicks: number;
  /** The jobs whose open parts are being read. `true` means that the job must be read again afterwards. */
  readonly loading: Map<JobId, boolean>;
  /** The last time at which the store may have been unavailable: the election, or a failed poll (monotonic clock). */
  storeAwayAt: number;
  writeSeq: number;
  /**
   * Number that increases when the state is discarded. Requests and replies contain it. A reply with a lower number is ignored, because its
   * request belongs to a discarded state.
   */
  epoch: number;
  /**
   * Number of times that the state was discarded since the last successful save. Each time doubles the pause before the state is loaded
   * again.
   */
  resets: number;
  /** The scheduler has interrupted long work, and continues it at the next tick. */
  isInterrupted: boolean;
  /** True during the pause after the scheduler discarded its state. In this pause, it reads nothing from the store. */
  isResting: boolean;
  /** The scheduler makes no decisions after this time, unless its leadership is extended (monotonic clock of this process, ms). */
  trustedUntil: number;
  closed: boolean;
}

type SaveReply = ReplyOf<typeof savePlan>;
type AdvanceReply = ReplyOf<typeof advanceJob>;
type AssignReply = ReplyOf<typeof assignParts>;

/**
 * Events of a scheduler. Every request to the store produces exactly one event. If the `reply` of the event is undefined, the result of the
 * request is unknown.
 */
export type SchedulerEvent =
  /** Events of the cluster wait in the queue during a save. All other events take effect immediately. */
  | AssignerEvent
  | { readonly kind: 'trustExtended'; readonly until: number }
  /** Reads all unfinished jobs. The first poll starts the scheduler. Later polls find changes whose notification was lost. */
  | { readonly kind: 'poll' }
  /** Asks for the delayed jobs that start soon. */
  | { readonly kind: 'wakeDue' }
  /** `page` is undefined if the request has failed. The store may have woken jobs anyway. */
  | { readonly kind: 'jobsWoken'; readonly page: ReplyOf<typeof wakeJobs> | undefined }
  | { readonly kind: 'closed' }
  /** An event could not be applied because of a defect. The state is discarded and loaded again. */
  | { readonly kind: 'eventFailed' }
  | {
      readonly kind: 'saved';
      readonly writeSeq: number;
      readonly reply: SaveReply | undefined;
      /**
       * The reason why a retry of the request can never succeed. Omitted if a retry may succeed. `refusal` has the same meaning in the
       * other events.
       */
      readonly refusal?: Failure | undefined;
    }
  | {
      readonly kind: 'sent';
      readonly node: NodeId;
      readonly attempts: readonly AttemptRef[];
      readonly reply: AssignReply;
    }
  | {
      readonly kind: 'advanceReplied';
      readonly epoch: number;
      readonly request: RequestOf<typeof advanceJob>;
      readonly reply: AdvanceReply | undefined;
      readonly refusal?: Failure | undefined;
    }
  /** A page of the unfinished jobs. `next` is the position of the next page, if there is one. */
  | {
      readonly kind: 'jobsRead';
      readonly epoch: number;
      readonly jobs: readonly LoadedJob[] | undefined;
      readonly next?: JobId | undefined;
    }
  /** `found` is undefined if the job does not exist. */
  | { readonly kind: 'jobRead'; readonly read: JobRead; readonly found: LoadedJob | undefined }
  | {
      readonly kind: 'partsRead';
      readonly read: PartsRead;
      /** Undefined if the parts were not requested. */
      readonly parts: readonly OpenPart[] | undefined;
      readonly fits?: readonly NodeFit[] | undefined;
      readonly bytesPerItem: number;
    }
  /** The store could not be read. */
  | { readonly kind: 'readFailed'; readonly read: JobRead | PartsRead; readonly refusal?: Failure | undefined }
  | { readonly kind: 'waited'; readonly epoch: number };

/** A request to read one job. If `polled` is true, the request belongs to a poll. The poll continues with the next job after the reply. */
export interface JobRead {
  readonly epoch: number;
  readonly job: JobId;
  readonly polled: boolean;
}
export interface PartsRead {
  readonly epoch: number;
  readonly loaded: LoadedJob;
  readonly polled: boolean;
  /** True if the leader does not know the open parts of the job, so that they must be read. */
  readonly wanted: boolean;
}

/** Actions for the service, which starts them in the returned order. The result of a request arrives later as an event. */
export type SchedulerEffect =
  /** Saves a plan in one transaction. The service repeats the same request until it gets a reply, for up to {@link saveTimeoutMs}. */
  | { readonly kind: 'save'; readonly request: RequestOf<typeof savePlan> }
  /** Sends assignments. If the request is lost, the next heartbeat of the node lacks the attempts, and the assignments are sent again. */
  | { readonly kind: 'send'; readonly node: NodeId; readonly request: RequestOf<typeof assignParts> }
  /** Stops attempts. If the request is lost, the node continues to report the attempts, and the request is sent again. */
  | { readonly kind: 'stop'; readonly node: NodeId; readonly request: RequestOf<typeof stopAttempts> }
  | { readonly kind: 'advance'; readonly epoch: number; readonly request: RequestOf<typeof advanceJob> }
  | { readonly kind: 'readJobs'; readonly epoch: number; readonly after?: JobId; readonly isUrgent?: true }
  | { readonly kind: 'wakeJobs' }
  | { readonly kind: 'readJob'; readonly read: JobRead }
  | { readonly kind: 'readParts'; readonly read: PartsRead }
  /** Sends `loadParts`, and passes the result as the event `rangeRead`. */
  | { readonly kind: 'readRange'; readonly read: RangeRead }
  /** A message for the clients that follow the job. */
  | ({ readonly kind: 'note' } & JobNote)
  | { readonly kind: 'wait'; readonly epoch: number; readonly ms: number }
  /** Asks the store to seal or cancel an open job whose idle time or lease has run out. */
  | { readonly kind: 'expire'; readonly job: JobId }
  /** Sends the event `tick` after the timers and messages that are due. Replaces an earlier `planAgain`. */
  | { readonly kind: 'planAgain' }
  /** The term has ended, because `current` is a newer one. The service must close the scheduler. */
  | { readonly kind: 'termEnded'; readonly current: number };

/** Pause after a failed save before the state is loaded again (ms). It doubles with each consecutive failure. */
export const resetPauseMs = 500;
/** Maximum pause after consecutive failed saves (ms). */
export const resetPauseMaxMs = 4_000;
/** Interval of the polls, which find changes whose notification was lost (ms). */
export const pollMs = 2_000;
/** A save without a reply is repeated with the same ID for up to this time (ms). After that, the state is discarded. */
export const saveTimeoutMs = 5_000;
/**
 * Maximum number of events that wait for a save or for renewed leadership. If more events wait, the state is discarded and loaded again.
 */
export const queuedMax = 10_000;
/** A large cluster may queue this many events for each node instead, because its heartbeats alone could fill the queue. */
export const queuedPerNodeMax = 30;
/** If the queue has this length, a poll reads no more jobs until the queue is shorter. This leaves space for other events. */
export const polledMax = queuedMax / 2;
