import { limits } from '@das/contracts';

/** Limits and intervals that cannot be configured. */
export const membershipLimits = {
  /** Port in the address of a node that gossips over the bus. It is the default port of memberlist. */
  busPort: 7_946,
  /**
   * Times after its start at which a node announces itself on the message bus again, unless it knows {@link announcersMax} other members
   * (ms). Every node announces itself when it starts, and the announcers repeat this every {@link presenceEveryMs}.
   */
  presenceSoonMs: [2_000, 5_000],
  presenceEveryMs: 10_000,
  announcersMax: 5,
  /** Time after which a silent announcer is replaced (ms). */
  announcerSilentMs: 15_000,
  /** A service of this node is no longer listed if it has sent no message for this time (ms). Running services send one every 10 s. */
  serviceSilentMs: 30_000,
  countedEveryMs: 5_000,
  /** Minimum time between two updates of this node's attributes (ms). Changes within {@link gatherMs} cause only one update. */
  updateEveryMs: 1_000,
  gatherMs: 100,
  updateTimeoutMs: 30_000,
  /** Time for which dead and left members stay in the member list (ms). */
  rememberMs: 600_000,
  /** Maximum number of dead and left members in the member list. */
  departedMax: limits.nodesMax,
  /**
   * Maximum time that a node waits until it has announced that it leaves (ms). If the announcement does not reach a member, this member
   * detects by probes that the node is gone.
   */
  leaveTimeoutMs: 2_000,
  bootstrapTimeoutMs: 1_000,
  /** Maximum number of found nodes that wait until this node joins them. */
  joinsMax: limits.nodesMax,
  /** Maximum number of nodes that this node joins at the same time. */
  joinsAtOnceMax: 4,
  /**
   * Before a node joins another one, it waits for a random time of at most this value multiplied by the number of members (ms). Otherwise,
   * all members would join a new node at the same moment.
   */
  joinSpreadPerMemberMs: 20,
  joinSpreadMaxMs: 8_000,
  /**
   * Pause after a node could not be joined for the first time (ms). It is shorter than {@link presenceEveryMs}, so that the next
   * announcement of that node causes a retry.
   */
  joinAgainFirstMs: 8_000,
  /**
   * After each further failure, the pause before the next try doubles, up to this value multiplied by the number of members (ms). So in a
   * cluster of any size, all members together try to join a missing node about once a second.
   */
  joinAgainPerMemberMs: 1_000,
  joinAgainMaxMs: 300_000,
  /**
   * Maximum of the random time that a node with old keys waits before it requests the newer keys (ms). This time is short, because nodes
   * with different keys cannot communicate.
   */
  adoptSpreadMaxMs: 1_000,
  adoptAgainMaxMs: 60_000,
  /** Time for which a node can still decrypt with its old keys after they were replaced (ms). Other nodes may not have the new keys yet. */
  retireKeysMs: 15_000,
  /** Time after which another address may use the name of a dead node (ms). */
  nameReclaimMs: 1_000,
  keysMax: 16,
  /** Maximum number of open streams over the bus. At this number, the node refuses the streams of other nodes. */
  busStreamsMax: 512,
  /** A stream over the bus fails if it receives nothing for this time (ms). */
  busStreamIdleMs: 60_000,
  busFrameBytesMax: 256 << 10,
  /** A node that gossips over the bus uses the profile `wan` if {@link roundTripTries} round trips all take longer than this (ms). */
  nearRoundTripMs: 50,
  roundTripTries: 5,
  /** A suspicion lasts this much longer if either member gossips over the bus (ms), because a new route through relays needs seconds. */
  busGraceMs: 5_000,
} as const;
