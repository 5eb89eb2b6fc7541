import { type MemberlistOptions, clusterConfig, lanConfig, localConfig, wanConfig } from '@das/memberlist';
import type { MembershipConfig } from '../config.js';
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
