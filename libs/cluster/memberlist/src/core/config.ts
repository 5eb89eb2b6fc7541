import { parseCidr } from './address.js';
import { encodeText } from './codec/utf8.js';
import { limits } from './limits.js';
import type { Address } from './types.js';

/** Protocol configuration of a node. Times in ms, sizes in bytes. HashiCorp's `config.go` explains the trade-offs. */
export interface Config {
  /** Name of the node, unique in the cluster. */
  readonly name: string;
  /** Protocol version of sent messages, 1 to 5. Most deployments use 2. The node accepts messages of all these versions. */
  readonly protocolVersion: number;
  /** Versions of the application's own messages (see `Delegates`): minimum, maximum and current. */
  readonly delegateVersion: readonly [min: number, max: number, current: number];
  /** Port that this node listens on. The node also uses this port for peers whose address contains no port. */
  readonly bindPort: number;
  /** Maximum time for a request over TCP, including the reply. */
  readonly tcpTimeoutMs: number;
  /**
   * Number of other members that also probe a member if it does not reply to this node. A higher number detects more asymmetric network
   * faults, but causes more traffic.
   */
  readonly indirectChecks: number;
  /** Determines how often a broadcast is sent: this number · ⌈log10(n + 1)⌉ times in a cluster of n members. */
  readonly retransmitMult: number;
  /**
   * Determines the minimum duration of a suspicion: this number · max(1, log10 n) probe periods in a cluster of n members. With a higher
   * value, fewer healthy members are declared dead, but failures are detected later.
   */
  readonly suspicionMult: number;
  /** Determines the duration of a suspicion that no other member confirms: this number multiplied by the minimum duration. */
  readonly suspicionMaxTimeoutMult: number;
  /** Returns the time that is added to each suspicion of a member, for paths that need long to recover. It must be pure. Default: 0. */
  readonly getSuspicionGraceMs?: (member: Address) => number;
  /** Time between two push/pulls. In a push/pull, this node and a random member exchange their complete member tables. 0 disables them. */
  readonly pushPullIntervalMs: number;
  /**
   * Time that a member has to reply to a direct probe. Use the 99th percentile of the network's round-trip times. The time must be shorter
   * than `probeIntervalMs`.
   */
  readonly probeTimeoutMs: number;
  /** Time between two probes. */
  readonly probeIntervalMs: number;
  /**
   * Duration of a complete probe, including indirect probes and TCP. Suspicions last a multiple of this time. 0: the same as
   * `probeIntervalMs`, as in HashiCorp memberlist.
   */
  readonly probePeriodMs: number;
  /**
   * Number of members among which each probe chooses its target. These are the next members in the probe order. The target is the member
   * whose last contact with this node was longest ago. 1: strict order, as in HashiCorp memberlist.
   */
  readonly probeChoice: number;
  /** Disables the TCP probe. Without this option, a member that does not reply to a UDP probe is also probed over TCP. */
  readonly disableTcpPings: boolean;
  /** Maximum factor by which this node extends the duration of its probes when its own health is poor (Lifeguard). */
  readonly awarenessMaxMultiplier: number;
  /** Number of random members that receive gossip in each round. */
  readonly gossipNodes: number;
  /** Time between two rounds of gossip. 0 disables gossip. */
  readonly gossipIntervalMs: number;
  /**
   * Time for which a member that was declared dead still receives gossip. If it is in fact alive, it learns from the gossip that it must
   * refute. After this time, the member is removed.
   */
  readonly gossipToTheDeadMs: number;
  /** Maximum size of a UDP packet. */
  readonly udpBufferBytes: number;
  /** Time after which a node with another address may use the name of a dead member. 0: never. */
  readonly deadNodeReclaimMs: number;
  /** Networks whose nodes may join. An empty list allows all networks. */
  readonly cidrsAllowed: readonly string[];
  /** Whether every address to join must contain the expected node name. */
  readonly requireNodeNames: boolean;
  /** Time between two reports of the broadcast queue's length. 0 disables them. */
  readonly queueCheckIntervalMs: number;
}

/** Defaults for a local network. Only the name has no default. */
export const lanConfig: Omit<Config, 'name'> = {
  protocolVersion: 2,
  delegateVersion: [0, 0, 0],
  bindPort: 7946,
  tcpTimeoutMs: 10_000,
  indirectChecks: 3,
  retransmitMult: 4,
  suspicionMult: 4,
  suspicionMaxTimeoutMult: 6,
  pushPullIntervalMs: 30_000,
  probeTimeoutMs: 500,
  probeIntervalMs: 1_000,
  probePeriodMs: 0,
  probeChoice: 1,
  disableTcpPings: false,
  awarenessMaxMultiplier: 8,
  gossipNodes: 3,
  gossipIntervalMs: 200,
  gossipToTheDeadMs: 30_000,
  udpBufferBytes: 1_400,
  deadNodeReclaimMs: 0,
  cidrsAllowed: [],
  requireNodeNames: false,
  queueCheckIntervalMs: 30_000,
};

/** Defaults for wide area networks. */
export const wanConfig: Omit<Config, 'name'> = {
  ...lanConfig,
  tcpTimeoutMs: 30_000,
  suspicionMult: 6,
  pushPullIntervalMs: 60_000,
  probeTimeoutMs: 3_000,
  probeIntervalMs: 5_000,
  gossipNodes: 4,
  gossipIntervalMs: 500,
  gossipToTheDeadMs: 60_000,
};

/** Defaults for nodes on one machine. */
export const localConfig: Omit<Config, 'name'> = {
  ...lanConfig,
  tcpTimeoutMs: 1_000,
  indirectChecks: 1,
  retransmitMult: 2,
  suspicionMult: 3,
  pushPullIntervalMs: 15_000,
  probeTimeoutMs: 200,
  gossipIntervalMs: 100,
  gossipToTheDeadMs: 15_000,
};

/**
 * Defaults for machines in one data center. In a simulated cluster of 3 to 10 members, a failure is detected after 1.4 s (median). With
 * {@link lanConfig}, it takes 5.6 s. A member sends 2.7 datagrams per second in a cluster of any size, slightly more than with
 * {@link lanConfig}.
 * Three changes make the detection faster. They do not change the wire protocol:
 * - Each probe goes to the member whose last contact was longest ago (`probeChoice`). A ping also proves that its sender is alive, so half
 *   as many probes give the same information.
 * - A probe ends after `probePeriodMs`, and not only when the next probe is due.
 * - A few other members check each new suspicion immediately.
 * Round trips must stay below 40 ms, so use {@link wanConfig} between data centers. The reason is that a complete probe lasts only 200 ms.
 * In this time, the node waits 80 ms for a direct reply. Then other members probe the target, and also wait 80 ms. So 40 ms remain for the
 * requests to these members and for their replies.
 * In clusters of up to 10 members, a suspicion lasts at least 0.8 s. A slow or disconnected member must refute it within this time.
 * Members on busy machines are protected from false suspicions, as with {@link lanConfig}. A member becomes suspect only if three indirect
 * probes and a TCP probe have failed too. If no other member confirms the suspicion, it lasts six times longer. A node with a high health
 * score waits longer for replies.
 */
export const clusterConfig: Omit<Config, 'name'> = {
  ...lanConfig,
  tcpTimeoutMs: 5_000,
  suspicionMult: 4,
  suspicionMaxTimeoutMult: 6,
  indirectChecks: 3,
  retransmitMult: 4,
  pushPullIntervalMs: 15_000,
  // This node also uses this timeout when it probes a member on behalf of another node. After the timeout, it sends a nack. The nack must
  // arrive before the probe period of the other node ends.
  probeTimeoutMs: 80,
  probeIntervalMs: 750,
  probePeriodMs: 200,
  probeChoice: 16,
  gossipIntervalMs: 100,
  gossipToTheDeadMs: 30_000,
};

/** Returns the duration of a complete probe (ms). */
export const getProbePeriod = ({
  probePeriodMs,
  probeIntervalMs,
}: Pick<Config, 'probePeriodMs' | 'probeIntervalMs'>): number => (probePeriodMs > 0 ? probePeriodMs : probeIntervalMs);

/**
 * Returns whether each probe chooses its target by the last contact. If true, the node also records contacts, checks new suspicions
 * immediately and sends repeated reminders to suspects. If false, it behaves like HashiCorp memberlist.
 */
export const hasProbeChoice = ({ probeChoice }: Pick<Config, 'probeChoice'>): boolean => probeChoice > 1;

/** Supported protocol versions. */
export const protocolVersions = { min: 1, max: 5 } as const;

type NumberKey = { [K in keyof Config]-?: Config[K] extends number ? K : never }[keyof Config];

const ranges: readonly (readonly [key: NumberKey, min: number, max: number])[] = [
  ['protocolVersion', protocolVersions.min, protocolVersions.max],
  ['bindPort', 0, 65_535],
  ['tcpTimeoutMs', 1, 3_600_000],
  ['indirectChecks', 0, 64],
  ['retransmitMult', 1, 100],
  ['suspicionMult', 1, 100],
  ['suspicionMaxTimeoutMult', 1, 100],
  ['pushPullIntervalMs', 0, 86_400_000],
  ['probeTimeoutMs', 1, 3_600_000],
  ['probeIntervalMs', 1, 3_600_000],
  ['probePeriodMs', 0, 3_600_000],
  ['probeChoice', 1, 64],
  ['awarenessMaxMultiplier', 1, 100],
  ['gossipNodes', 0, 64],
  ['gossipIntervalMs', 0, 3_600_000],
  ['gossipToTheDeadMs', 0, 86_400_000],
  ['udpBufferBytes', 576, 65_507],
  ['deadNodeReclaimMs', 0, 31_536_000_000],
  ['queueCheckIntervalMs', 0, 86_400_000],
];

/** Returns all problems of a configuration, one sentence each. The list is empty if the configuration is valid. */
export function findConfigProblems(config: Config): string[] {
  const problems = ranges
    .filter(([key, min, max]) => !(config[key] >= min && config[key] <= max))
    .map(([key, min, max]) => `${key} is ${config[key]}: expected ${min} to ${max}`);
  const nameBytes = encodeText(config.name).length;
  if (nameBytes < 1 || nameBytes > limits.nameBytesMax)
    problems.push(`name: expected 1 to ${limits.nameBytesMax} bytes`);
  if (config.delegateVersion.some((version) => !Number.isInteger(version) || version < 0 || version > 255)) {
    problems.push('delegateVersion: expected three numbers from 0 to 255');
  }
  if (config.probePeriodMs > config.probeIntervalMs)
    problems.push(
      `probePeriodMs is ${config.probePeriodMs}: expected at most probeIntervalMs, ${config.probeIntervalMs}`,
    );
  const wrong = config.cidrsAllowed.filter((text) => parseCidr(text) === undefined);
  return [
    ...problems,
    ...wrong.map((text) => `cidrsAllowed: ${JSON.stringify(text)} is not a network such as 10.0.0.0/8`),
  ];
}
