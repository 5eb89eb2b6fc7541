import { type Config, clusterConfig, lanConfig, localConfig, wanConfig } from '@das/memberlist';
import { integerSetting, optionalIntegerSetting } from '@das/platform';

/** Defaults of the protocol for each profile. */
const profiles = { cluster: clusterConfig, lan: lanConfig, wan: wanConfig, local: localConfig } as const;
export type Profile = keyof typeof profiles;

const ofProfile = 'Default: the value of the profile.';
const number = (min: number, max: number, what: string) => optionalIntegerSetting({ min, max }, `${what} ${ofProfile}`);

/** Settings for all numeric options of the protocol. {@link overrides} maps each setting to its option. */
export const protocolNumbers = {
  DAS_GOSSIP_PROBE_INTERVAL_MS: number(
    10,
    3_600_000,
    'Time between two probes (ms). A lower value detects failures faster.',
  ),
  DAS_GOSSIP_PROBE_TIMEOUT_MS: number(
    1,
    3_600_000,
    "Timeout of a direct probe (ms). Use the 99th percentile of the network's round-trip times. It must be " +
      'below the duration of a complete probe.',
  ),
  DAS_GOSSIP_PROBE_PERIOD_MS: number(
    0,
    3_600_000,
    'Duration of a complete probe, including indirect probes and TCP (ms). It is also the unit of suspicion ' +
      'timeouts. 0: the probe interval.',
  ),
  DAS_GOSSIP_PROBE_CHOICE: number(
    1,
    64,
    'Number of next members from which the one without contact for the longest time is probed first. 1: strict order.',
  ),
  DAS_GOSSIP_INDIRECT_CHECKS: number(0, 64, 'Number of members that probe indirectly if a member does not reply.'),
  DAS_GOSSIP_SUSPICION_MULT: number(
    1,
    100,
    'Minimum duration of a suspicion in probe periods, multiplied by log n. A higher value causes fewer false ' +
      'positives and slower detection.',
  ),
  DAS_GOSSIP_SUSPICION_MAX_TIMEOUT_MULT: number(
    1,
    100,
    'Factor by which a suspicion lasts longer if no other member confirms it.',
  ),
  DAS_GOSSIP_AWARENESS_MAX_MULTIPLIER: number(1, 100, 'Maximum of the local health score, which extends timeouts.'),
  DAS_GOSSIP_RETRANSMIT_MULT: number(1, 100, 'Number of transmissions of a message, multiplied by log n.'),
  DAS_GOSSIP_NODES: number(0, 64, 'Number of members that receive each gossip message.'),
  DAS_GOSSIP_INTERVAL_MS: number(0, 3_600_000, 'Time between two gossip messages (ms). 0: never.'),
  DAS_GOSSIP_TO_THE_DEAD_MS: number(
    0,
    86_400_000,
    'Time for which dead members still receive gossip before they are removed (ms).',
  ),
  DAS_GOSSIP_PUSH_PULL_INTERVAL_MS: number(
    0,
    86_400_000,
    'Time between two exchanges of the complete state with a random member (ms). 0: never.',
  ),
  DAS_GOSSIP_TCP_TIMEOUT_MS: number(1, 3_600_000, 'Timeout of a complete exchange over TCP (ms).'),
  DAS_GOSSIP_UDP_BUFFER_BYTES: number(576, 65_507, 'Maximum size of a UDP packet (bytes).'),
  DAS_GOSSIP_QUEUE_CHECK_INTERVAL_MS: number(
    0,
    86_400_000,
    'Time between two reports of the length of the send queue (ms). 0: never.',
  ),
  DAS_GOSSIP_PROTOCOL_VERSION: number(
    1,
    5,
    'Protocol version of memberlist for sent messages. The node accepts versions 1 to 5.',
  ),
  DAS_GOSSIP_DEAD_NODE_RECLAIM_MS: integerSetting(
    { min: 0, max: 31_536_000_000, default: 1_000 },
    'Time after which another address may use the name of a dead node (ms). 0: never.',
  ),
} as const;

type NumberKey = { [K in keyof Config]-?: Config[K] extends number ? K : never }[keyof Config];
const overrides: Readonly<Record<keyof typeof protocolNumbers, NumberKey>> = {
  DAS_GOSSIP_PROBE_INTERVAL_MS: 'probeIntervalMs',
  DAS_GOSSIP_PROBE_TIMEOUT_MS: 'probeTimeoutMs',
  DAS_GOSSIP_PROBE_PERIOD_MS: 'probePeriodMs',
  DAS_GOSSIP_PROBE_CHOICE: 'probeChoice',
  DAS_GOSSIP_INDIRECT_CHECKS: 'indirectChecks',
  DAS_GOSSIP_SUSPICION_MULT: 'suspicionMult',
  DAS_GOSSIP_SUSPICION_MAX_TIMEOUT_MULT: 'suspicionMaxTimeoutMult',
  DAS_GOSSIP_AWARENESS_MAX_MULTIPLIER: 'awarenessMaxMultiplier',
  DAS_GOSSIP_RETRANSMIT_MULT: 'retransmitMult',
  DAS_GOSSIP_NODES: 'gossipNodes',
  DAS_GOSSIP_INTERVAL_MS: 'gossipIntervalMs',
  DAS_GOSSIP_TO_THE_DEAD_MS: 'gossipToTheDeadMs',
  DAS_GOSSIP_PUSH_PULL_INTERVAL_MS: 'pushPullIntervalMs',
  DAS_GOSSIP_TCP_TIMEOUT_MS: 'tcpTimeoutMs',
  DAS_GOSSIP_UDP_BUFFER_BYTES: 'udpBufferBytes',
  DAS_GOSSIP_QUEUE_CHECK_INTERVAL_MS: 'queueCheckIntervalMs',
  DAS_GOSSIP_PROTOCOL_VERSION: 'protocolVersion',
  DAS_GOSSIP_DEAD_NODE_RECLAIM_MS: 'deadNodeReclaimMs',
};

type Given = Readonly<Partial<Record<keyof typeof protocolNumbers, number>>> & {
  readonly DAS_GOSSIP_PROFILE?: Profile | undefined;
};

/** Returns the options of the gossip protocol: the defaults of the configured profile, with the other settings applied. */
export function resolveProtocolConfig(given: Given): Omit<Config, 'name'> {
  const names = Object.keys(overrides) as (keyof typeof overrides)[];
  const set = names.flatMap((name) => (given[name] === undefined ? [] : [[overrides[name], given[name]] as const]));
  return { ...profiles[given.DAS_GOSSIP_PROFILE ?? 'cluster'], ...Object.fromEntries(set) };
}
