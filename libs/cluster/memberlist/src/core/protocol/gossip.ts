import { send, takeBroadcasts, getWireOverhead } from './broadcast.js';
import { compoundOverhead } from '../codec/compound.js';
import { isPresent } from '../member-table.js';
import type { StepContext } from '../node.js';
import { pickRandom } from '../random.js';
import type { Member } from '../types.js';

/**
 * Sends queued broadcasts to a few random members. Each of these members gets its own selection of messages (memberlist `state.go`,
 * gossip).
 */
export function gossip(context: StepContext): void {
  const { node, rng } = context;
  const { gossipNodes, udpBufferBytes } = node.config;
  const targets = pickRandom(node.table.all, gossipNodes, rng, (member) => isGossipTarget(context, member));
  const remaining = udpBufferBytes - compoundOverhead.header - getWireOverhead(node);
  for (const target of targets) {
    const messages = takeBroadcasts(node, compoundOverhead.part, remaining);
    if (messages.length === 0) return;
    send(context, target, messages, target);
  }
}

/**
 * Returns whether gossip can pause because there is nothing to send, or no member to receive it. The next broadcast resumes gossip, and each
 * new member causes one. Only a `userBroadcasts` hook knows whether the application has messages, so it always counts as having some.
 */
export function isGossipIdle(context: StepContext): boolean {
  const { queue, hooks, table } = context.node;
  if (queue.length === 0 && hooks.userBroadcasts === undefined) return true;
  return !table.all.some((member) => isGossipTarget(context, member));
}

/**
 * Returns whether a member receives gossip. Members that were declared dead recently receive it too. If such a member is in fact alive, it
 * learns that it must refute.
 */
function isGossipTarget({ node, now }: StepContext, member: Member): boolean {
  if (member.name === node.config.name) return false;
  if (isPresent(member)) return true;
  return member.state === 'dead' && now - member.stateChange <= node.config.gossipToTheDeadMs;
}
