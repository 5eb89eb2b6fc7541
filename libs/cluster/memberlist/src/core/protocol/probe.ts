import { formatAddress } from '../address.js';
import { send, sendWithPiggyback } from './broadcast.js';
import { type MessageOf, encodeMessage } from '../codec/message.js';
import { noBytes } from '../codec/bytes.js';
import { hasProbeChoice, getProbePeriod } from '../config.js';
import { isPresent } from '../member-table.js';
import { type Node, type Probe, type StepContext, incrementSeqNo, note } from '../node.js';
import { pickRandom } from '../random.js';
import { createSuspicion, startReminding } from './remind.js';
import { handleSuspect } from './suspect.js';
import type { Address, Member } from '../types.js';
import { getNewestProtocol } from '../versions.js';

const streamPingProtocol = 3;
const nackProtocol = 4;
/**
 * Average number of members that probe a new suspect. The actual number is random, but usually at least two. Two confirmations are enough
 * to reduce the suspicion to its minimum duration.
 */
const verifiers = 6;

/**
 * Starts the next probe. If a probe is still running, the next one starts when the running one ends. If several probes become due in this
 * time, only one of them starts, so that a slow node does not send many probes at once.
 */
export function startNextProbe(context: StepContext): void {
  if (context.node.probe !== undefined) context.node.tickPending = true;
  else probeNext(context);
}

/**
 * Probes the next member in the list. At the end of the list, removes members that have been dead for a long time, shuffles the list, and
 * starts again (SWIM §4.3).
 */
function probeNext(context: StepContext): void {
  const { node, now, rng } = context;
  for (let checked = 0; checked < node.table.size; checked++) {
    if (node.probeIndex >= node.table.size) {
      for (const { name } of node.table.reap(now, node.config.gossipToTheDeadMs, rng)) removeMemberState(node, name);
      node.probeIndex = 0;
      continue;
    }
    moveStalestToFront(context);
    const target = node.table.getAt(node.probeIndex++);
    if (target !== undefined && isProbed(node, target)) return probe(context, target);
  }
}

function removeMemberState(node: Node, name: string): void {
  node.suspicions.delete(name);
  node.evidence.remove(name);
}

function isProbed(node: Node, member: Member): boolean {
  return member.name !== node.config.name && isPresent(member);
}

/**
 * Chooses the next member to probe among the next `probeChoice` members of the list, and moves it to the current position. Prefers a
 * suspect, so that the suspicion is soon confirmed or refuted. Otherwise, chooses the member whose last contact was longest ago.
 * Each member is still probed once before the list starts again, so no failed member is missed.
 */
function moveStalestToFront({ node, now }: StepContext): void {
  const { table, probeIndex, evidence } = node;
  if (!hasProbeChoice(node.config)) return;
  const { probeChoice, probeIntervalMs } = node.config;
  // Ignore contacts before this time. In a cluster of thousands, this node has had no contact with most members. A member with a single old
  // contact would otherwise be probed after all members without contact.
  const oldest = now - probeChoice * probeIntervalMs;
  let stalest = probeIndex;
  let stalestAt = Number.POSITIVE_INFINITY;
  for (let position = probeIndex; position < probeIndex + probeChoice; position++) {
    const member = table.getAt(position);
    if (member === undefined) break;
    if (!isProbed(node, member)) continue;
    const lastContact = member.state === 'suspect' ? Number.NEGATIVE_INFINITY : evidence.getLastContact(member.name);
    const at = lastContact < oldest ? Number.NEGATIVE_INFINITY : lastContact;
    if (at < stalestAt) {
      stalest = position;
      stalestAt = at;
    }
  }
  table.exchange(probeIndex, stalest);
}

/**
 * Records a contact with a member. The caller must check that the member is in the table, so that unknown senders cannot fill the memory.
 */
export function recordContact({ node, now }: StepContext, name: string): void {
  if (hasProbeChoice(node.config)) node.evidence.recordContact(name, now);
}

/**
 * Checks a suspicion that another member has just reported. Each member decides at random whether to probe the suspect. On average, six
 * members do this in a cluster of any size. So the suspicion is soon confirmed or refuted. Otherwise, each member would check it only when
 * the suspect is next in its probe order.
 */
export function corroborate(context: StepContext, { node: accused, from }: MessageOf<'suspect'>): void {
  const { node, now, rng } = context;
  const member = node.table.get(accused);
  const isNews = member?.state === 'suspect' && member.stateChange === now && from !== node.config.name;
  if (!isNews || !hasProbeChoice(node.config) || node.probe !== undefined) return;
  if (rng() * node.table.size < verifiers) probe(context, member);
}

/** Starts the probe of one member (memberlist `state.go`, probeNode; Lifeguard §IV-A). */
function probe(context: StepContext, target: Member): void {
  const { node, now } = context;
  const { probeTimeoutMs } = node.config;
  const seqNo = incrementSeqNo(node);
  const deadline = now + node.awareness.scale(getProbePeriod(node.config));
  node.probe = {
    seqNo,
    target,
    deadline,
    startedAt: now,
    stage: 'direct',
    sendFailed: false,
    expectedNacks: 0,
    nacks: 0,
    streamAnswered: false,
    tainted: false,
  };
  node.timers.set(now + probeTimeoutMs, { kind: 'probeTimeout', seqNo });
  node.timers.set(deadline, { kind: 'probeEnd', seqNo });
  const ping = createPing(context, target.name, seqNo);
  if (target.state === 'alive') return sendWithPiggyback(context, target, ping, target, seqNo);
  // The ping to a suspect is sent together with the suspicion, so that the suspect can refute immediately (Lifeguard §IV-C).
  const accusation = createSuspicion(context, target);
  send(context, target, [encodeMessage(ping), encodeMessage(accusation)], target, seqNo);
}

/** Creates a ping that names this node as the receiver of the ack. */
export function createPing(context: StepContext, target: string, seqNo: number): MessageOf<'ping'> {
  const { addr, port, name } = context.node.self;
  return { kind: 'ping', seqNo, node: target, sourceAddr: addr, sourcePort: port, sourceNode: name };
}

/** Starts indirect probes and a TCP probe if the member has not replied to the direct probe in time. */
export function handleProbeTimeout(context: StepContext, seqNo: number): void {
  const probed = context.node.probe;
  if (probed?.seqNo === seqNo && probed.stage === 'direct') probeIndirectly(context, probed);
}

/** Handles a probe whose datagram could not be sent. No ack can arrive, so the indirect probes start immediately. */
export function onProbeSendFailed(context: StepContext, seqNo: number): void {
  const probed = context.node.probe;
  if (probed?.seqNo !== seqNo || probed.stage !== 'direct') return;
  probed.sendFailed = true;
  probeIndirectly(context, probed);
}

function probeIndirectly(context: StepContext, probed: Probe): void {
  const { node, rng } = context;
  probed.stage = 'indirect';
  const { target, seqNo, deadline } = probed;
  const others = pickRandom(
    node.table.all,
    node.config.indirectChecks,
    rng,
    (member) => member.state === 'alive' && member.name !== target.name && member.name !== node.config.name,
  );
  for (const other of others) {
    const nack = getNewestProtocol(other.vsn) >= nackProtocol;
    if (nack) probed.expectedNacks++;
    const { kind: _, node: name, ...source } = createPing(context, target.name, seqNo);
    const request = {
      kind: 'indirectPing',
      ...source,
      node: name,
      target: target.addr,
      port: target.port,
      nack,
    } as const;
    sendWithPiggyback(context, other, request, other);
  }
  const disabled = node.config.disableTcpPings || node.hooks.noStreamPing?.(target.name) === true;
  if (disabled || getNewestProtocol(target.vsn) < streamPingProtocol) return;
  context.effects.push({ kind: 'streamPing', to: target, node: target.name, seqNo, deadline });
}

/**
 * Records whether the member replied to the TCP probe. This result is used only at the end of the probe, because an ack over UDP may still
 * arrive. Such an ack is better: it proves that UDP works too.
 */
export function onStreamPing(context: StepContext, seqNo: number, answered: boolean): void {
  const probed = context.node.probe;
  if (probed?.seqNo === seqNo && answered) probed.streamAnswered = true;
}

/** Handles an ack. Returns false if it does not belong to the current probe. */
export function onProbeAck(context: StepContext, ack: MessageOf<'ack'>): boolean {
  const probed = context.node.probe;
  if (probed?.seqNo !== ack.seqNo) return false;
  if (probed.stage === 'direct') {
    const rttMs = context.now - probed.startedAt;
    context.effects.push({ kind: 'probed', member: probed.target, rttMs, payload: ack.payload ?? noBytes });
  }
  succeed(context, probed);
  return true;
}

/**
 * Handles a nack: a member that probed on behalf of this node got no ack either. This shows that this node still receives messages, so its
 * own health is good.
 * Returns false if the nack does not belong to the current probe.
 */
export function onProbeNack(context: StepContext, seqNo: number): boolean {
  const probed = context.node.probe;
  if (probed?.seqNo !== seqNo) return false;
  probed.nacks = Math.min(probed.nacks + 1, probed.expectedNacks);
  return true;
}

/** Completes the probe at its deadline. */
export function endProbe(context: StepContext, seqNo: number): void {
  const probed = context.node.probe;
  if (probed?.seqNo !== seqNo) return;
  if (probed.streamAnswered) {
    note(context, 'udpBroken', `${probed.target.name} replies over TCP but not over UDP`);
    succeed(context, probed);
  } else {
    fail(context, probed);
  }
}

function succeed(context: StepContext, probed: Probe): void {
  recordContact(context, probed.target.name);
  if (!probed.sendFailed) context.node.awareness.apply(-1);
  finish(context);
}

function fail(context: StepContext, probed: Probe): void {
  const { target, expectedNacks, nacks, tainted } = probed;
  if (!tainted) {
    // Other members also probed the target, and report with a nack that they got no ack. If a nack is missing, this node does not receive
    // messages in time, so its health score increases by one for each missing nack (0 is healthy, Lifeguard §IV-A). If no nacks were
    // expected, the score increases by one, because this node may have caused the failure.
    context.node.awareness.apply(expectedNacks > 0 ? expectedNacks - nacks : 1);
    note(context, 'probeFailed', `no ack from ${target.name} at ${formatAddress(target)}`);
    handleSuspect(context, createSuspicion(context, target));
    startReminding(context, target.name);
  }
  finish(context);
}

function finish(context: StepContext): void {
  context.node.probe = undefined;
  if (!context.node.tickPending) return;
  context.node.tickPending = false;
  probeNext(context);
}

/** Returns the address for a reply: the address in the message, or the source of the datagram if the message contains none. */
export function findReplyAddress(
  message: { sourceAddr?: Uint8Array | undefined; sourcePort: number },
  from: Address,
): Address {
  const { sourceAddr, sourcePort } = message;
  const named = sourceAddr !== undefined && sourceAddr.length > 0 && sourcePort > 0;
  return named ? { addr: sourceAddr, port: sourcePort } : from;
}
