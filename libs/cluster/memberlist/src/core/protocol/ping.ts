import { isAddr, isSameAddress } from '../address.js';
import { sendWithPiggyback } from './broadcast.js';
import type { MessageOf } from '../codec/message.js';
import { limits } from '../limits.js';
import { type StepContext, incrementSeqNo, note } from '../node.js';
import { recordContact, createPing, onProbeAck, onProbeNack, findReplyAddress } from './probe.js';
import type { Address, Member } from '../types.js';

/** Handles a ping. The ack is sent immediately, not with the next gossip. */
export function handlePing(context: StepContext, ping: MessageOf<'ping'>, from: Address): void {
  const { node } = context;
  if (ping.node !== '' && ping.node !== node.config.name) {
    return note(context, 'wrongNode', `ping for ${JSON.stringify(ping.node)}`);
  }
  const replyTo = chooseReplyAddress(ping, from);
  const source = node.table.get(ping.sourceNode ?? '');
  // The ping counts as a contact only if it comes from the member's address, because the name in a ping can be forged.
  if (source !== undefined && isSameAddress(source, from)) recordContact(context, source.name);
  const payload = node.hooks.ackPayload?.();
  sendReply(context, replyTo, { kind: 'ack', seqNo: ping.seqNo, payload }, ping.sourceNode);
}

/**
 * Handles an indirect ping: another node got no ack from a member, and requests that this node pings the member too (SWIM §3.1, ping-req).
 */
export function handleIndirectPing(context: StepContext, request: MessageOf<'indirectPing'>, from: Address): void {
  const { node, now } = context;
  if (node.relays.size >= limits.relaysMax) return note(context, 'relaysFull', `${limits.relaysMax} probes for others`);
  if (!isAddr(request.target)) return note(context, 'badMember', 'indirect ping of no address');
  const seqNo = incrementSeqNo(node);
  const replyTo = chooseReplyAddress(request, from);
  node.relays.set(seqNo, { replyTo, theirSeqNo: request.seqNo, nackWanted: request.nack });
  node.timers.set(now + node.config.probeTimeoutMs, { kind: 'relayEnd', seqNo });
  const port = node.config.protocolVersion < 2 || request.port === 0 ? node.config.bindPort : request.port;
  const target = { addr: request.target, port };
  sendWithPiggyback(context, target, createPing(context, request.node, seqNo), node.table.get(request.node));
}

/**
 * Called when the time for an indirect ping has ended. If the pinged member has sent no ack, and the requesting node accepts nacks, sends a
 * nack to that node.
 */
export function endRelay(context: StepContext, seqNo: number): void {
  const relay = context.node.relays.get(seqNo);
  if (!context.node.relays.delete(seqNo) || relay?.nackWanted !== true) return;
  sendReply(context, relay.replyTo, { kind: 'nack', seqNo: relay.theirSeqNo });
}

/**
 * Handles an ack. It belongs to a probe of this node, to an indirect ping for another node, or to a ping that the application
 * requested. Any other ack has arrived too late.
 */
export function handleAck(context: StepContext, ack: MessageOf<'ack'>): void {
  const { node } = context;
  if (onProbeAck(context, ack)) return;
  const relay = node.relays.get(ack.seqNo);
  if (relay !== undefined) {
    node.relays.delete(ack.seqNo);
    return sendReply(context, relay.replyTo, { kind: 'ack', seqNo: relay.theirSeqNo, payload: undefined });
  }
  const ping = node.pings.get(ack.seqNo);
  if (ping === undefined) return note(context, 'unknownAck', `sequence number ${ack.seqNo}`);
  node.pings.delete(ack.seqNo);
  context.effects.push({ kind: 'pinged', id: ping.id, rttMs: context.now - ping.startedAt });
}

/** Handles a nack. The probe continues, because an ack may still arrive. */
export function handleNack(context: StepContext, nack: MessageOf<'nack'>): void {
  if (!onProbeNack(context, nack.seqNo)) note(context, 'unknownAck', `nack of sequence number ${nack.seqNo}`);
}

/** Sends a ping for the application, without indirect probes. */
export function pingAddress(context: StepContext, to: Address, name: string, id: number): void {
  const { node, now } = context;
  const seqNo = incrementSeqNo(node);
  node.pings.set(seqNo, { id, startedAt: now });
  node.timers.set(now + node.config.probeTimeoutMs, { kind: 'pingEnd', seqNo });
  sendWithPiggyback(context, to, createPing(context, name, seqNo), node.table.get(name));
}

/** Reports that no ack arrived for a ping that the application requested. */
export function endPing(context: StepContext, seqNo: number): void {
  const ping = context.node.pings.get(seqNo);
  if (ping === undefined) return;
  context.node.pings.delete(seqNo);
  context.effects.push({ kind: 'pinged', id: ping.id, rttMs: undefined });
}

function chooseReplyAddress(message: MessageOf<'ping'> | MessageOf<'indirectPing'>, from: Address): Address {
  const reply = findReplyAddress(message, from);
  return isAddr(reply.addr) ? reply : from;
}

function sendReply(context: StepContext, to: Address, reply: MessageOf<'ack'> | MessageOf<'nack'>, name = ''): void {
  const receiver: Member | undefined = context.node.table.get(name);
  sendWithPiggyback(context, to, reply, receiver);
}
