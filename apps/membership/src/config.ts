import { labelsSetting } from '@das/contracts';
import { findConfigProblems, getProbePeriod } from '@das/memberlist';
import { createSettings, integerSetting, textSetting } from '@das/platform';
import { z } from 'zod';
import { protocolNumbers, resolveProtocolConfig } from './protocol-config.js';

const flag = (standard: 'true' | 'false', what: string) =>
  z
    .enum(['true', 'false'])
    .default(standard)
    .transform((text) => text === 'true')
    .describe(what);

const seedsMax = 64;
const seedPattern =
  /^([^\s/]+\/)?(\[[0-9a-fA-F:.]+\]|[^\s/:[\]]+|[0-9a-fA-F]*:[0-9a-fA-F:.]*:[0-9a-fA-F.]*)(:\d{1,5})?$/;

/** Parses a list whose entries are separated by commas. Removes spaces and empty entries. */
const list = (what: string) =>
  z
    .string()
    .default('')
    .transform((text) =>
      text
        .split(',')
        .map((one) => one.trim())
        .filter((one) => one !== ''),
    )
    .describe(what);

/** Settings of the membership service. */
export const membershipConfig = z
  .object({
    DAS_GOSSIP_PROFILE: z
      .enum(['cluster', 'lan', 'wan', 'local'])
      .optional()
      .describe(
        'Set of timings for a kind of network: cluster (one data center; detects failures in about 1.5 s), or lan, wan and local as in memberlist. Default: cluster, or wan if DAS_GOSSIP_NETWORK is bus and a round trip takes more than 50 ms at the start.',
      ),
    DAS_GOSSIP_NETWORK: z
      .enum(['direct', 'bus'])
      .default('direct')
      .describe(
        'Path of gossip: direct (UDP and TCP), or bus for a node that accepts no connections. `das join --outbound-only` sets bus.',
      ),
    DAS_GOSSIP_BIND: z
      .string()
      .max(255)
      .optional()
      .describe('Address that the gossip protocol listens on. Default: DAS_BIND.'),
    DAS_GOSSIP_PORT: integerSetting(
      { min: 0, max: 65_535, default: 0 },
      'UDP and TCP port of the gossip protocol. 0 selects the port of the previous run if it is free, otherwise any free port.',
    ),
    DAS_GOSSIP_ADVERTISE: z
      .string()
      .regex(/^(\[[0-9a-fA-F:.]+\]|[\d.]+)(:\d{1,5})?$/, 'expected ip or ip:port')
      .optional()
      .describe(
        'Address that other nodes use for gossip (ip or ip:port), if it differs from the address that this node listens on.',
      ),
    DAS_GOSSIP_SEEDS: list(
      'Nodes to join, in addition to the nodes that the message bus finds: [name/]host[:port], separated by commas. The default port is 7946.',
    ).pipe(z.array(z.string().regex(seedPattern, 'expected [name/]host[:port], separated by commas')).max(seedsMax)),
    DAS_GOSSIP_LABEL: z
      .string()
      .max(255)
      .regex(/^[\x20-\x7e]*$/, 'expected plain ASCII')
      .default('')
      .describe('Label that separates clusters on the same network. Nodes reject messages with another label.'),
    DAS_GOSSIP_ENCRYPTION: z
      .enum(['on', 'off'])
      .default('on')
      .describe('Encryption of gossip. With off, every client that can reach the port can read and send messages.'),
    DAS_GOSSIP_KEYRING_FILE: textSetting(
      'File with the gossip keys (mode 0600): a JSON list of base64 keys, the primary key first, or {"edition", "keys"}. Keys of other nodes never replace it. Default: gossip/<node>.keyring in DAS_HOME, created if missing.',
    ),
    DAS_GOSSIP_VERIFY_INCOMING: flag(
      'true',
      'Reject unencrypted messages. Use false only while you enable encryption in a running cluster.',
    ),
    DAS_GOSSIP_VERIFY_OUTGOING: flag(
      'true',
      'Encrypt outgoing messages. Use false only while you enable encryption in a running cluster.',
    ),
    ...protocolNumbers,
    DAS_GOSSIP_COMPRESSION: flag('true', 'Compress messages if this makes them smaller.'),
    DAS_GOSSIP_DISABLE_TCP_PINGS: flag('false', 'Do not probe over TCP if UDP probes get no reply.'),
    DAS_GOSSIP_CIDRS_ALLOWED: list(
      'Networks whose nodes may become members, e.g. 10.0.0.0/8, separated by commas. fd64:6173::/32 stands for the nodes that gossip over the bus. Default: all.',
    ),
    DAS_GOSSIP_DELEGATE_VERSION: z
      .string()
      .regex(/^\d{1,2},\d{1,2},\d{1,2}$/, 'expected min,max,current')
      .default('0,0,0')
      .describe('Delegate protocol version of memberlist: min,max,current. With 2,5,5, serf agents accept this node.'),
    DAS_ROUTE_FILE: textSetting(
      'File with the route of this node, for `das members --wide`. `das join --via` writes it and sets this.',
    ),
    DAS_LABELS: labelsSetting,
  })
  .superRefine((settings, context) => {
    if (settings.DAS_GOSSIP_NETWORK !== 'bus') return;
    const message = 'a node that gossips over the bus (--outbound-only, --via) has no gossip port; unset this setting';
    for (const name of ['DAS_GOSSIP_BIND', 'DAS_GOSSIP_PORT', 'DAS_GOSSIP_ADVERTISE'] as const)
      if (settings[name]) context.addIssue({ code: 'custom', path: [name], message });
  })
  .superRefine((settings, context) => {
    const protocol = resolveProtocolConfig(settings);
    const complete = { ...protocol, name: 'any', cidrsAllowed: settings.DAS_GOSSIP_CIDRS_ALLOWED };
    for (const message of findConfigProblems(complete))
      context.addIssue({ code: 'custom', path: ['DAS_GOSSIP_CIDRS_ALLOWED'], message });
    if (
      settings.DAS_GOSSIP_ENCRYPTION === 'on' &&
      settings.DAS_GOSSIP_VERIFY_INCOMING &&
      !settings.DAS_GOSSIP_VERIFY_OUTGOING
    )
      context.addIssue({
        code: 'custom',
        path: ['DAS_GOSSIP_VERIFY_OUTGOING'],
        message:
          'this node would send unencrypted gossip but reject it from others; set it to true, or set DAS_GOSSIP_VERIFY_INCOMING to false too',
      });
    const periodMs = getProbePeriod(protocol);
    if (protocol.probeTimeoutMs < periodMs) return;
    const message = `${protocol.probeTimeoutMs} ms must be below the ${periodMs} ms of a complete probe (DAS_GOSSIP_PROBE_PERIOD_MS)`;
    context.addIssue({ code: 'custom', path: ['DAS_GOSSIP_PROBE_TIMEOUT_MS'], message });
  });
export type MembershipConfig = Readonly<z.output<typeof membershipConfig>>;
/** Injectable {@link membershipConfig}. */
export class MembershipSettings extends createSettings(membershipConfig) {}
