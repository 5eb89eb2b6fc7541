import { handleAlive } from './alive.js';
import type { MessageOf } from '../codec/message.js';
import { handleDead } from './dead.js';
import { isPresent } from '../member-table.js';
import { type StepContext, incrementIncarnation } from '../node.js';
import { getPushPullScale } from '../timing.js';
import type { Address } from '../types.js';

/**
 * Announces this node and sets its periodic timers. Timers that send messages start with a random delay, so that nodes do not send at the
 * same time.
 */
export function start(context: StepContext, address: Address, meta: Uint8Array): void {
  const { node, now, rng } = context;
  node.self = { ...node.self, ...address, meta };
  handleAlive(context, createAlive(context), {});
  const { probeIntervalMs, gossipIntervalMs, gossipNodes, pushPullIntervalMs, queueCheckIntervalMs } = node.config;
  node.timers.set(now + rng() * probeIntervalMs, { kind: 'probeTick' });
  if (gossipIntervalMs > 0 && gossipNodes > 0) node.timers.set(now + rng() * gossipIntervalMs, { kind: 'gossipTick' });
  if (queueCheckIntervalMs > 0) node.timers.set(now + queueCheckIntervalMs, { kind: 'queueCheckTick' });
  if (pushPullIntervalMs === 0) return;
  const first = now + rng() * pushPullIntervalMs + getPushPullScale(pushPullIntervalMs, node.table.size);
  node.timers.set(first, { kind: 'pushPullTick' });
}

/** Publishes new attributes of this node in an `alive` message. */
export function update(context: StepContext, meta: Uint8Array, token: number): void {
  const { node } = context;
  node.self = { ...node.self, meta };
  const alive = createAlive(context);
  const bootstrap = trackBroadcast(context, token);
  handleAlive(context, alive, bootstrap);
  const ignored = node.table.get(alive.node)?.incarnation !== alive.incarnation;
  // In some cases, the node ignores its own announcement, for example after it has left. The announcement is then never sent. So report the
  // token now, because the caller would otherwise wait forever.
  if (ignored && bootstrap.token !== undefined) node.doneTokens.push(token);
}

/**
 * Leaves the cluster: the node sends a `dead` message about itself, which other members interpret as `left`. Only the first call has an
 * effect.
 */
export function leave(context: StepContext, token: number): void {
  const { node } = context;
  const { name } = node.config;
  // If the application rejected this node when it started, the node is not in the table, and there is nothing to announce.
  if (node.leaving || node.table.get(name) === undefined) {
    node.leaving = true;
    node.doneTokens.push(token);
    return;
  }
  node.leaving = true;
  const message = { kind: 'dead', node: name, incarnation: node.incarnation, from: name } as const;
  handleDead(context, message, trackBroadcast(context, token).token);
}

function createAlive({ node }: StepContext): MessageOf<'alive'> {
  const { name, addr, port, meta, vsn } = node.self;
  return { kind: 'alive', node: name, incarnation: incrementIncarnation(node), addr, port, meta, vsn };
}

/**
 * Returns the token that reports the end of a broadcast. If no other member can receive the broadcast, reports the token immediately, and
 * returns no token.
 */
function trackBroadcast({ node }: StepContext, token: number): { readonly token?: number } {
  const hasReceiver = node.table.all.some((member) => member.name !== node.config.name && isPresent(member));
  if (hasReceiver) return { token };
  node.doneTokens.push(token);
  return {};
}
