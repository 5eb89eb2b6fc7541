import type { MemberlistOptions } from '@das/memberlist';
import type { MembershipConfig } from '../config.js';
import { membershipLimits } from '../limits.js';
import { resolveProtocolConfig } from '../protocol-config.js';
import { isBusAddress } from './bus-address.js';
import { toKeyBytes } from '../keys/key-text.js';

/** Returns the port for seeds that are configured without a port. If DAS_GOSSIP_PORT is set, all nodes are expected to use that port. */
export const getSeedPort = ({ DAS_GOSSIP_PORT }: MembershipConfig): number =>
  DAS_GOSSIP_PORT === 0 ? membershipLimits.seedPort : DAS_GOSSIP_PORT;

/** Converts the settings to the options of memberlist. */
export function toMemberlistOptions(
  name: string,
  config: MembershipConfig,
  keys: readonly string[],
): MemberlistOptions {
  const [min = 0, max = 0, current = 0] = config.DAS_GOSSIP_DELEGATE_VERSION.split(',').map(Number);
  return {
    ...resolveProtocolConfig(config),
    getSuspicionGraceMs: (member) =>
      config.DAS_GOSSIP_NETWORK === 'bus' || isBusAddress(member) ? membershipLimits.busGraceMs : 0,
    name,
    bindPort: getSeedPort(config),
    keys: keys.map(toKeyBytes),
    label: config.DAS_GOSSIP_LABEL,
    verifyIncoming: config.DAS_GOSSIP_VERIFY_INCOMING,
    verifyOutgoing: config.DAS_GOSSIP_VERIFY_OUTGOING,
    compression: config.DAS_GOSSIP_COMPRESSION,
    disableTcpPings: config.DAS_GOSSIP_DISABLE_TCP_PINGS,
    cidrsAllowed: config.DAS_GOSSIP_CIDRS_ALLOWED,
    delegateVersion: [min, max, current],
  };
}
