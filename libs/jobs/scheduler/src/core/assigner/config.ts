import type { CutConfig } from './part-size.js';

/** All times are in ms and use the monotonic clock of the service. */
export interface AssignerConfig extends CutConfig {
  /** The parts of a function grow up to this duration while much work remains (ms). A new job can wait this long for a slot. */
  readonly targetMsMax: number;
  /** Time without heartbeats after which an executor is considered lost (ms). */
  readonly lostMs: number;
  /**
   * Time after an assignment was sent in which heartbeats may lack its attempt (ms). The node has possibly not received the assignment yet.
   */
  readonly graceMs: number;
  /**
   * If this number of consecutive heartbeats lack an attempt, the attempt ends. After the first of these heartbeats, the assignment is sent
   * again.
   */
  readonly missedHeartbeats: number;
  /** If nodes return the same part unfinished this number of times, the job fails. */
  readonly returnsMax: number;
  /** Maximum number of new parts in one plan, and also the maximum number of new attempts. */
  readonly batchMax: number;
  /** The budget of the leader: parts become so long that about this many end per second. */
  readonly partsPerSecond: number;
}

export const defaultAssignerConfig: AssignerConfig = {
  targetMs: 1_000,
  targetMsMax: 4_000,
  leastMs: 80,
  firstMs: 300,
  firstItems: 32,
  growthMax: 16,
  itemsMax: 1_000_000,
  bytesMax: 512 * 1024,
  lostMs: 3_000,
  graceMs: 1_500,
  missedHeartbeats: 2,
  returnsMax: 20,
  batchMax: 2_000,
  partsPerSecond: 200,
};

/** Maximum time for which a job waits for a suitable node (ms). It is long enough to restart all nodes, one after the other. */
export const nodeWaitMsMax = 5 * 60_000;
