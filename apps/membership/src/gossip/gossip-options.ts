import { bootstrapGossip } from '@das/contracts';
import { type MemberlistOptions, clusterConfig, lanConfig, localConfig, wanConfig } from '@das/memberlist';
import type { ServiceContext } from '@das/platform';
import type { MembershipConfig } from '../config.js';
import type { GossipNotesService } from '../gossip-notes.service.js';
import { membershipLimits } from '../limits.js';
import { isBusAddress } from './bus-address.js';
import { toKeyBytes } from '../keys/key-text.js';

const profiles = { cluster: clusterConfig, lan: lanConfig, wan: wanConfig, local: localConfig } as const;
export type Profile = keyof typeof profiles;

/** Converts the settings to the options of memberlist. */
export const toMemberlistOptions = (
  name: string,
  config: MembershipConfig,
  keys: readonly string[],
): MemberlistOptions => ({
  ...profiles[config.DAS_GOSSIP_PROFILE ?? 'cluster'],
  ...config.DAS_GOSSIP_TIMINGS,
  deadNodeReclaimMs: membershipLimits.nameReclaimMs,
  getSuspicionGraceMs: (member) =>
    config.DAS_GOSSIP_NETWORK === 'bus' || isBusAddress(member) ? membershipLimits.busGraceMs : 0,
  name,
  keys: keys.map(toKeyBytes),
  label: config.DAS_GOSSIP_LABEL,
});

type Context = Pick<ServiceContext, 'node' | 'bus' | 'clock'>;

/**
 * Returns the configured profile. Without one, a node that gossips over a slow bus gets `wan`, because it would suspect healthy members
 * with `cluster`. Configured times of probes may not fit `wan`, so they keep the default.
 */
export async function chooseProfile(
  config: MembershipConfig,
  context: Context,
  notes: GossipNotesService,
): Promise<Profile> {
  if (config.DAS_GOSSIP_PROFILE !== undefined) return config.DAS_GOSSIP_PROFILE;
  if (config.DAS_GOSSIP_NETWORK !== 'bus' || config.DAS_GOSSIP_TIMINGS?.probePeriodMs || !(await isBusSlow(context)))
    return 'cluster';
  notes.note(
    'slowBus',
    `a round trip over the bus takes more than ${membershipLimits.nearRoundTripMs} ms, so this node uses the profile wan; ` +
      'if other nodes suspect it, set DAS_GOSSIP_PROFILE=wan on them too',
  );
  return 'wan';
}

/** A busy machine delays some replies, so a single fast one decides. Without another node, nothing can be measured. */
async function isBusSlow({ node, bus, clock }: Context): Promise<boolean> {
  for (let tries = 0; tries < membershipLimits.roundTripTries; tries += 1) {
    const sentAt = clock.monotonic();
    const reply = await bus.request(bootstrapGossip, { node }, { once: true }).catch(() => undefined);
    if (reply === undefined || clock.monotonic() - sentAt <= membershipLimits.nearRoundTripMs) return false;
  }
  return true;
}
