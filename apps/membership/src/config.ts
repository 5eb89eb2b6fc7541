import { labelsSetting } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { createSettings, integerSetting, textSetting } from '@das/platform';
import { z } from 'zod';

/** Timings as JSON. They have priority over the profile. */
const timings = z
  .string()
  .transform((text) => tryOr((): unknown => JSON.parse(text), text))
  .pipe(
    z.partialRecord(z.enum(['probeIntervalMs', 'probePeriodMs', 'probeTimeoutMs', 'suspicionMult']), z.int().min(1)),
  );

/** Settings of the membership service. */
export const membershipConfig = z
  .object({
    DAS_GOSSIP_PROFILE: z
      .enum(['cluster', 'lan', 'wan', 'local'])
      .optional()
      .describe(
        'Timings of gossip for a kind of network: cluster (one data center; detects failures in about 1.5 s), or lan, wan and local as in memberlist. Default: cluster, or wan for a node with `--outbound-only` or `--via` whose round trips take more than 50 ms at the start.',
      )
      .meta({ topic: 'network' }),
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
    ).meta({ topic: 'network' }),
    DAS_GOSSIP_ADVERTISE: z
      .string()
      .regex(/^(\[[0-9a-fA-F:.]+\]|[\d.]+)(:\d{1,5})?$/, 'expected ip or ip:port')
      .optional()
      .describe(
        'Address that other nodes use for gossip (ip or ip:port), if it differs from the address that this node listens on.',
      ),
    DAS_GOSSIP_LABEL: z
      .string()
      .max(255)
      .regex(/^[\x20-\x7e]*$/, 'expected plain ASCII')
      .default('')
      .describe('Label that separates clusters on the same network. Nodes reject messages with another label.'),
    DAS_GOSSIP_KEYRING_FILE: textSetting(
      'File with the gossip keys (mode 0600): {"revision": 1, "keys": […]}, with base64 keys, the primary key first. Keys of other nodes never replace it. Default: gossip/<node>.keyring in DAS_HOME, created if missing.',
    ),
    DAS_GOSSIP_TIMINGS: timings.optional().describe('Timings for tests, in which a busy machine can stall a node.'),
    DAS_ROUTE_FILE: textSetting(
      'File with the route of this node, for `das nodes --wide`. `das join --via` writes it and sets this.',
    ),
    DAS_LABELS: labelsSetting,
  })
  .superRefine((settings, context) => {
    if (settings.DAS_GOSSIP_NETWORK !== 'bus') return;
    const message = 'a node that gossips over the bus (--outbound-only, --via) has no gossip port; unset this setting';
    for (const name of ['DAS_GOSSIP_BIND', 'DAS_GOSSIP_PORT', 'DAS_GOSSIP_ADVERTISE'] as const)
      if (settings[name]) context.addIssue({ code: 'custom', path: [name], message });
  });
export type MembershipConfig = Readonly<z.output<typeof membershipConfig>>;
/** Injectable {@link membershipConfig}. */
export class MembershipSettings extends createSettings(membershipConfig) {}
