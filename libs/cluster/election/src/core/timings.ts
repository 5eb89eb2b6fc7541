import { limits } from '@das/contracts';

/** The times and limits of elections (ms unless stated otherwise). {@link checkTimings} checks that they fit together. */
export interface Timings {
  /** Interval between two Coordinator messages of a leader. */
  readonly heartbeatMs: number;
  /** Time without a Coordinator message after which a node calls an election. With `bully`, a busy leader gets up to `leaseMs`. */
  readonly leaderTimeoutMs: number;
  /** Maximum random time added to `leaderTimeoutMs`, so that nodes rarely call an election at the same time. */
  readonly spreadMs: number;
  /**
   * If another node calls an election, this node names the leader that it knows, unless the last message of this leader is older than this
   * time. The value is below `leaderTimeoutMs`, so that this node names no leader that the other node already considers lost.
   */
  readonly leaderFreshMs: number;
  /** Time for which a node that calls an election waits for objections (message OK). */
  readonly okWaitMs: number;
  /** Time for which a node waits for the Coordinator message of the new leader, after an objection or a rejected claim. */
  readonly coordinatorWaitMs: number;
  /**
   * After a node has rejected another node as leader without becoming leader itself, the other node does not ask it again for this time.
   * Such a node can reply but cannot win, for example because only some of its links work.
   */
  readonly ignoreMs: number;
  readonly renewEveryMs: number;
  readonly renewRetryMs: number;
  /** Duration of the store's lease: a leader stops leading this long after it sent its last successful renewal. */
  readonly leaseMs: number;
  /** Interval of the heartbeats of this node's job-splitter. After `splitterMissesMax` missing heartbeats, the node is not eligible. */
  readonly splitterHeartbeatMs: number;
  readonly splitterMissesMax: number;
  /**
   * Delay before the next campaign after the store was unavailable or the leadership was lost. The delay doubles with each further failure,
   * up to `backoffMaxMs`.
   */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /**
   * If a timer fires this much later than planned, the process was probably suspended. The node then first handles the messages that
   * arrived during the suspension.
   */
  readonly lateMs: number;
  readonly damping: DampingTimings;
  readonly raft: RaftTimings;
}

/** Limits how often the leader changes if a node restarts often or is unhealthy. */
interface DampingTimings {
  /** Time for which a node must have been eligible before it requests the leadership from a lower-ranked leader. */
  readonly eligibleMs: number;
  /**
   * Minimum time for which a leader leads before it hands over to another node. This time doubles with each change of leader within
   * `windowMs`, up to `tenureMaxMs`.
   */
  readonly tenureMs: number;
  readonly tenureMaxMs: number;
  readonly windowMs: number;
  /** Time for which the leader collects the requests of higher-ranked nodes, so that the highest-ranked one takes over directly. */
  readonly collectMs: number;
  /** After a leader resigned and named a successor, all other nodes wait for this time, so that the successor claims a term first. */
  readonly successorFirstMs: number;
  /**
   * If a node loses the leadership three times within this time, the other nodes are preferred as leader. They are preferred for the same
   * length of time.
   */
  readonly yieldMs: number;
  /** A node is unhealthy if its event loop is delayed by more than this in three consecutive heartbeats. */
  readonly loopLagMs: number;
  /** A longer delay of the event loop lets probes of the membership service fail. The node then counts as busy for `tenureMs`. */
  readonly busyLagMs: number;
}

export interface RaftTimings {
  /**
   * Time for which a leader relies on its majority. It counts from the moment when the leader sent the heartbeat that the majority
   * acknowledged. It is shorter than `promiseMs`, so that the leader stops before its voters may support another node.
   */
  readonly quorumLeaseMs: number;
  /**
   * Time for which a voter supports no other node after it received a heartbeat or voted. After a restart, a voter waits equally long
   * before it votes.
   */
  readonly promiseMs: number;
  /** Minimum time without a leader after which a node sends a pre-vote. A random time of up to `electionSpreadMs` is added. */
  readonly electionMs: number;
  readonly electionSpreadMs: number;
  /** Time for which a candidate counts the replies to a ballot, by its own clock. */
  readonly ballotMs: number;
  readonly ballotRepeatMs: number;
  readonly recoverEveryMs: number;
}

/** The clock rates of two machines may differ by this share. The timings below have margins for such a difference. */
const clockRateError = 0.05;

/**
 * Returns the timings of `raft`. A leader relies on its majority for 90 % of the leader timeout, and a voter keeps its promise for 110 %.
 * So the leader stops first, even if the clock rates of the machines differ. A node campaigns after 1.2 to 1.8 timeouts without a leader.
 */
export function createRaftTimings(leaderTimeoutMs: number): RaftTimings {
  const share = (part: number): number => Math.round(leaderTimeoutMs * part);
  return {
    quorumLeaseMs: share(0.9),
    promiseMs: share(1 + 2 * clockRateError),
    electionMs: share(1.2),
    electionSpreadMs: share(0.6),
    ballotMs: share(0.4),
    ballotRepeatMs: share(0.13),
    recoverEveryMs: share(0.5),
  };
}

export const defaultTimings: Timings = {
  heartbeatMs: 250,
  leaderTimeoutMs: 1_000,
  spreadMs: 300,
  leaderFreshMs: 750,
  okWaitMs: 200,
  coordinatorWaitMs: 600,
  ignoreMs: 5_000,
  renewEveryMs: 1_000,
  renewRetryMs: 250,
  leaseMs: limits.termLeaseMs,
  splitterHeartbeatMs: 500,
  splitterMissesMax: 3,
  backoffMs: 300,
  backoffMaxMs: 2_000,
  lateMs: 300,
  damping: {
    eligibleMs: 10_000,
    tenureMs: 30_000,
    tenureMaxMs: 300_000,
    windowMs: 600_000,
    collectMs: 1_500,
    successorFirstMs: 100,
    yieldMs: 300_000,
    loopLagMs: 250,
    busyLagMs: 80,
  },
  raft: createRaftTimings(1_000),
};

type Rule = readonly [holds: (t: Timings) => boolean, text: string];

/**
 * Conditions that the timings must meet, each with the message for a violation. If one of them is violated, the election service does not
 * start. The conditions for leases and promises allow for clocks that run at different rates.
 */
const rules: readonly Rule[] = [
  [(t) => t.heartbeatMs * 4 <= t.leaderTimeoutMs, 'heartbeatMs must be at most a quarter of leaderTimeoutMs'],
  [(t) => t.leaderFreshMs < t.leaderTimeoutMs, 'leaderFreshMs must be below leaderTimeoutMs'],
  [(t) => t.coordinatorWaitMs >= t.okWaitMs * 2, 'coordinatorWaitMs must be at least twice okWaitMs'],
  [(t) => t.renewEveryMs * 2 < t.leaseMs, 'renewEveryMs must be below half of leaseMs'],
  [(t) => t.backoffMs <= t.backoffMaxMs, 'backoffMs must not exceed backoffMaxMs'],
  [
    ({ damping: d }) => d.tenureMs <= d.tenureMaxMs && d.tenureMaxMs <= d.windowMs,
    'damping.tenureMs must not exceed tenureMaxMs, and tenureMaxMs must not exceed windowMs',
  ],
  [({ damping: d, okWaitMs }) => d.successorFirstMs < okWaitMs, 'damping.successorFirstMs must be below okWaitMs'],
  [(t) => outlasts(t.raft.promiseMs, t.raft.quorumLeaseMs), 'raft.promiseMs must outlast raft.quorumLeaseMs by 10 %'],
  [({ raft }) => raft.electionMs > raft.promiseMs, 'raft.electionMs must be above raft.promiseMs'],
  [({ raft }) => raft.ballotMs * 2 <= raft.quorumLeaseMs, 'raft.ballotMs must be at most half of raft.quorumLeaseMs'],
  [({ raft }) => raft.ballotRepeatMs * 2 <= raft.ballotMs, 'raft.ballotRepeatMs must be at most half of raft.ballotMs'],
  [
    ({ raft, heartbeatMs }) => heartbeatMs * 3 <= raft.quorumLeaseMs,
    'heartbeatMs must be at most a third of raft.quorumLeaseMs',
  ],
];

/** Returns whether `longer` ends after `shorter`, even if a fast clock measures `longer` and a slow clock measures `shorter`. */
const outlasts = (longer: number, shorter: number): boolean =>
  longer * (1 - clockRateError) > shorter * (1 + clockRateError);

/** Returns a message for each rule that the timings violate. */
export function checkTimings(t: Timings): string[] {
  const { damping, raft, ...own } = t;
  const all = [own, damping, raft].flatMap((group) => Object.values(group) as number[]);
  if (!all.every((value) => Number.isFinite(value) && value > 0)) return ['every timing must be above 0'];
  return rules.filter(([holds]) => !holds(t)).map(([, text]) => text);
}
