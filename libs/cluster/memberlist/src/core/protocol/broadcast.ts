import { compoundOverhead } from '../codec/compound.js';
import { type MapMessage, encodeMessage, encodeUser } from '../codec/message.js';
import type { Node, StepContext } from '../node.js';
import type { Address, Member } from '../types.js';
import { getNewestProtocol } from '../versions.js';

/** First protocol version with checksums. */
const crcProtocol = 5;

/**
 * Queues a message about a member. It replaces a queued message about the same member. If `token` is set, the effect `broadcastDone`
 * reports it when the message has been sent often enough.
 */
export function broadcast(context: StepContext, name: string, message: MapMessage, token?: number): void {
  const { node } = context;
  const finished = token === undefined ? undefined : (): void => void node.doneTokens.push(token);
  const bytes = node.hooks.encode?.(message) ?? encodeMessage(message);
  node.queue.add({ name, message: bytes, onFinished: finished });
  resumeGossip(context);
}

function resumeGossip({ node, now }: StepContext): void {
  const { gossipRestsSince: since, config } = node;
  if (since === undefined) return;
  node.gossipRestsSince = undefined;
  const missed = Math.floor((now - since) / config.gossipIntervalMs);
  node.timers.set(since + (missed + 1) * config.gossipIntervalMs, { kind: 'gossipTick' });
}

/** Returns broadcasts for one packet: first the messages of the protocol, then user messages of the application. */
export function takeBroadcasts(node: Node, overhead: number, limit: number): Uint8Array[] {
  const own = node.queue.take(overhead, limit);
  const left = own.reduce((remaining, message) => remaining - overhead - message.length, limit);
  if (node.hooks.userBroadcasts === undefined || left <= overhead + 1) return own;
  return [...own, ...node.hooks.userBroadcasts(overhead + 1, left).map(encodeUser)];
}

/** Sends a message together with as many broadcasts as fit into the packet. */
export function sendWithPiggyback(
  context: StepContext,
  to: Address,
  message: MapMessage,
  receiver?: Member,
  probe?: number,
): void {
  const { node } = context;
  const bytes = encodeMessage(message);
  const remaining = node.config.udpBufferBytes - bytes.length - compoundOverhead.header - getWireOverhead(node);
  const messages = [bytes, ...takeBroadcasts(node, compoundOverhead.part, remaining)];
  send(context, to, messages, receiver, probe);
}

/** Sends only these messages, without additional broadcasts. A checksum is added if the receiver is known to support it. */
export function send(
  context: StepContext,
  to: Address,
  messages: readonly Uint8Array[],
  receiver?: Member,
  probe?: number,
): void {
  const crc = receiver !== undefined && getNewestProtocol(receiver.vsn) >= crcProtocol;
  context.effects.push({ kind: 'packet', to, messages, crc, probe });
}

/** Returns the size of label and encryption, in bytes. */
export function getWireOverhead(node: Node): number {
  return node.hooks.wireOverhead?.() ?? 0;
}
