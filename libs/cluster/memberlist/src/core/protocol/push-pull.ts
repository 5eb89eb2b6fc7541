import { isAddr } from '../address.js';
import { handleAlive } from './alive.js';
import { noBytes } from '../codec/bytes.js';
import type { NodeState, PushPull } from '../codec/stream-message.js';
import { handleDead } from './dead.js';
import type { Node, StepContext } from '../node.js';
import { pickRandom } from '../random.js';
import { handleSuspect } from './suspect.js';
import type { Member, MemberState } from '../types.js';
import { findVersionProblem } from '../versions.js';

/** The states of members. In a push/pull, a state is sent as its index in this list. */
const wireStates: readonly MemberState[] = ['alive', 'suspect', 'dead', 'left'];

/**
 * Exchanges the complete member lists with one random member. Both nodes then also know the changes that gossip did not deliver (memberlist
 * `state.go`, pushPull).
 */
export function pushPull(context: StepContext): void {
  const { node, rng } = context;
  const isPeer = (member: Member): boolean => member.state === 'alive' && member.name !== node.config.name;
  const [peer] = pickRandom(node.table.all, 1, rng, isPeer);
  if (peer !== undefined) context.effects.push({ kind: 'pushPull', to: peer, node: peer.name });
}

/** Returns what this node sends in a push/pull: the complete table, including dead and left members, and the application data. */
export function createPushPull(node: Node, join: boolean): PushPull {
  const states = node.table.all.map(({ state, stateChange: _, ...member }) => ({
    ...member,
    state: wireStates.indexOf(state),
  }));
  return { kind: 'pushPull', join, states, userState: node.hooks.localState?.(join) ?? noBytes };
}

/** Merges the member list of another node. Rejects the whole list if the versions are incompatible or the application rejects it. */
export function merge(context: StepContext, remote: PushPull): void {
  const { node, effects } = context;
  const members = remote.states.map((state) => toMember(context, state));
  const reason =
    findVersionProblem(members.map(toVersioned), node.table.all.map(toVersioned)) ??
    mergeProblem(node, remote, members);
  if (reason !== undefined) {
    effects.push({ kind: 'mergeRefused', reason, join: remote.join });
    return;
  }
  for (const state of remote.states) mergeState(context, state);
  if (remote.userState.length > 0) {
    effects.push({ kind: 'remoteState', payload: remote.userState, join: remote.join });
  }
}

const toVersioned = ({ name, vsn, state }: Member): { name: string; vsn: Uint8Array; alive: boolean } => ({
  name,
  vsn,
  alive: state === 'alive',
});

function mergeProblem(node: Node, remote: PushPull, members: readonly Member[]): string | undefined {
  return remote.join ? node.hooks.mergeProblem?.(members) : undefined;
}

function toMember(context: StepContext, state: NodeState): Member {
  return {
    name: state.name,
    addr: isAddr(state.addr) ? state.addr : noBytes,
    port: state.port === 0 ? context.node.config.bindPort : state.port,
    meta: state.meta ?? noBytes,
    vsn: state.vsn ?? noBytes,
    incarnation: state.incarnation,
    state: wireStates[state.state] ?? 'dead',
    stateChange: context.now,
  };
}

/**
 * Merges one member of the other node's list. If the other node considers the member dead, this node only suspects it, so that the member
 * can still refute.
 */
function mergeState(context: StepContext, state: NodeState): void {
  const { name, incarnation, addr, port, meta, vsn } = state;
  const from = context.node.config.name;
  switch (wireStates[state.state]) {
    case 'alive':
      return handleAlive(context, { kind: 'alive', node: name, incarnation, addr, port, meta, vsn });
    case 'left':
      return handleDead(context, { kind: 'dead', node: name, incarnation, from: name });
    case 'suspect':
    case 'dead':
      return handleSuspect(context, { kind: 'suspect', node: name, incarnation, from });
    case undefined:
      return;
  }
}
