import { formatAddress, isAddr, isAllowed } from '../address.js';
import { broadcast } from './broadcast.js';
import { hasSameBytes, noBytes } from '../codec/bytes.js';
import type { MessageOf } from '../codec/message.js';
import { encodeText } from '../codec/utf8.js';
import { limits } from '../limits.js';
import { isPresent } from '../member-table.js';
import { type StepContext, note } from '../node.js';
import { checkRefutable, refute } from './refute.js';
import type { Member } from '../types.js';
import { isInvalidVersion, versionBytes } from '../versions.js';

type Alive = MessageOf<'alive'>;

/**
 * Marks an `alive` message that this node sends about itself. Without this mark, the node would assume that another node sent the message,
 * and refute it.
 */
export interface Bootstrap {
  readonly token?: number;
}

/** Handles an `alive`: a node announces its address and attributes (memberlist `state.go`, aliveNode). */
export function handleAlive(context: StepContext, message: Alive, bootstrap?: Bootstrap): void {
  if (bootstrap === undefined && !checkRefutable(context, message)) return;
  const claim = toMember(context, message);
  if (claim === undefined || isIgnored(context, claim)) return;
  const { node } = context;
  const known = node.table.get(claim.name);
  if (known === undefined) {
    if (isAddable(context, claim)) accept(context, message, claim, addUnknown(context, claim), bootstrap);
    return;
  }
  const moved = !hasSameBytes(known.addr, claim.addr) || known.port !== claim.port;
  if (moved && !canMove(context, known, claim)) return;
  const isSelf = claim.name === node.config.name;
  if (isSelf ? claim.incarnation < known.incarnation : !moved && claim.incarnation <= known.incarnation) return;
  node.suspicions.delete(claim.name);
  if (isSelf && bootstrap === undefined) refuteUnlessSame(context, known, claim);
  else accept(context, message, claim, known, bootstrap);
}

/** Converts the message to a member record. Returns undefined if the message is invalid. */
function toMember(context: StepContext, message: Alive): Member | undefined {
  const { node: name, incarnation, addr } = message;
  const meta = message.meta ?? noBytes;
  if (!isAddr(addr) || meta.length > limits.metaBytesMax || isTooLong(name)) {
    note(context, 'badMember', `alive of ${JSON.stringify(name)}: bad address, attributes or name`);
    return undefined;
  }
  const { config } = context.node;
  const port = config.protocolVersion < 2 || message.port === 0 ? config.bindPort : message.port;
  const received = message.vsn ?? noBytes;
  const vsn = received.length > versionBytes ? received.slice(0, versionBytes) : received;
  return { name, addr, port, meta, vsn, incarnation, state: 'alive', stateChange: context.now };
}

/**
 * Returns whether a name is too long in UTF-8. A character needs at most three bytes, so short names are accepted without encoding them.
 */
function isTooLong(name: string): boolean {
  return name.length * 3 > limits.nameBytesMax && encodeText(name).length > limits.nameBytesMax;
}

function isIgnored(context: StepContext, claim: Member): boolean {
  const { config, hooks, leaving } = context.node;
  if (leaving && claim.name === config.name) return true;
  if (isInvalidVersion(claim.vsn)) {
    note(context, 'badVersions', `${claim.name} claims protocol ${claim.vsn.slice(0, 3).join(', ')}`);
    return true;
  }
  if (hooks.aliveProblem === undefined) return false;
  const problem = claim.vsn.length < versionBytes ? 'no versions' : hooks.aliveProblem(claim);
  if (problem !== undefined) note(context, 'aliveRefused', `${claim.name}: ${problem}`);
  return problem !== undefined;
}

function isAddable(context: StepContext, claim: Member): boolean {
  const { config, table } = context.node;
  if (!isAllowedHere(context, claim)) return false;
  if (table.size >= limits.membersMax) {
    note(context, 'tableFull', `no room for ${claim.name}: ${limits.membersMax} members`);
    return false;
  }
  return claim.incarnation > 0 || claim.name === config.name;
}

function isAllowedHere(context: StepContext, claim: Member): boolean {
  const allowed = isAllowed(claim.addr, context.node.allowed);
  if (!allowed) note(context, 'addressRefused', `${claim.name} at ${formatAddress(claim)}`);
  return allowed;
}

/**
 * Adds an unknown member to the table, at first as a dead member with incarnation 0. The caller then applies the `alive` message in the
 * same way as for a known member.
 */
function addUnknown(context: StepContext, claim: Member): Member {
  const versions = claim.vsn.length >= versionBytes ? claim.vsn : noBytes;
  const initial: Member = { ...claim, vsn: versions, incarnation: 0, state: 'dead' };
  context.node.table.add(initial, context.rng);
  return initial;
}

/**
 * Returns whether a node at another address may use the name of a known member. This is allowed if the member has left, or if it has been
 * dead for longer than `deadNodeReclaimMs`.
 */
function canMove(context: StepContext, known: Member, claim: Member): boolean {
  if (!isAllowedHere(context, claim)) return false;
  const reclaim = context.node.config.deadNodeReclaimMs;
  const expired = known.state === 'dead' && reclaim > 0 && context.now - known.stateChange > reclaim;
  if (known.state === 'left' || expired) return true;
  context.effects.push({ kind: 'conflict', existing: known, other: claim });
  return false;
}

function refuteUnlessSame(context: StepContext, known: Member, claim: Member): void {
  const same =
    claim.incarnation === known.incarnation &&
    hasSameBytes(claim.meta, known.meta) &&
    hasSameBytes(claim.vsn, known.vsn);
  if (!same) refute(context, claim.incarnation);
}

function accept(
  context: StepContext,
  message: Alive,
  claim: Member,
  known: Member,
  bootstrap: Bootstrap | undefined,
): void {
  broadcast(context, claim.name, message, bootstrap?.token);
  const member: Member = {
    ...claim,
    vsn: claim.vsn.length >= versionBytes ? claim.vsn : known.vsn,
    stateChange: known.state === 'alive' ? known.stateChange : context.now,
  };
  context.node.table.update(member);
  if (!isPresent(known)) context.effects.push({ kind: 'member', change: 'join', member });
  else if (!hasSameBytes(known.meta, member.meta)) context.effects.push({ kind: 'member', change: 'update', member });
  if (known.state === 'suspect') context.effects.push({ kind: 'member', change: 'refute', member });
}
