import { bootstrapGossip } from '@das/contracts';
import type { ServiceContext } from '@das/platform';
import type { MembershipConfig } from '../config.js';
import type { GossipNotes } from '../gossip-notes.js';
import { membershipLimits } from '../limits.js';
import type { Profile } from './gossip-options.js';

type Context = Pick<ServiceContext, 'node' | 'bus' | 'clock'>;

/**
 * Returns the configured profile. Without one, a node that gossips over a slow bus gets `wan`, because it would suspect healthy members
 * with `cluster`. Configured times of probes may not fit `wan`, so they keep the default.
 */
export async function chooseProfile(config: MembershipConfig, context: Context, notes: GossipNotes): Promise<Profile> {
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
