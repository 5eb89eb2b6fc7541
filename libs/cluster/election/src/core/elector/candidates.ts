import type { NodeId } from '@das/kernel';
import { outranks } from '../rank.js';
import type { StepContext } from './step-context.js';

/** Number of candidates. It limits the messages of an election and the claims at the store, in a cluster of any size. */
const candidatesMax = 5;

/** All further groups take their turn together. Otherwise, members that never campaign could delay an election without a limit. */
const lastTurn = 3;

/** Returns this node and the other live nodes that can lead. */
function listContenders({ state, self, candidacy }: StepContext): NodeId[] {
  const others = [...state.live].filter((node) => node !== self && candidacy.canLead?.(state, node) !== false);
  return [self, ...others];
}

/** Divides the nodes into groups of {@link candidatesMax} by rank. Returns the group of this node; 0 has the highest ranks. */
function findGroup({ self, state }: StepContext, contenders: readonly NodeId[]): number {
  const higher = contenders.filter((node) => outranks(node, self, state.config.priorities));
  return Math.floor(higher.length / candidatesMax);
}

/** Returns whether this node is one of the highest-ranked live nodes. */
export const isCandidate = (context: StepContext): boolean => findGroup(context, listContenders(context)) === 0;

/**
 * Returns whether this node may campaign now. A candidate always may. But all candidates can be unable to lead, or dead without a report of
 * the membership service. So if they miss their time, the other groups substitute for them, one after the other, each for one timeout.
 */
export function hasTurn(context: StepContext): boolean {
  const contenders = listContenders(context);
  const group = findGroup(context, contenders);
  if (group === 0) return true;
  const { leaderTimeoutMs, leaseMs } = context.t;
  const earliestMs = context.candidacy.waitsForExpiry === true ? leaseMs : leaderTimeoutMs;
  const turn = Math.floor((context.now - context.state.quietSince - earliestMs) / leaderTimeoutMs);
  const turns = Math.min(lastTurn, Math.ceil(contenders.length / candidatesMax) - 1);
  return turn > 0 && (turn - 1) % turns === Math.min(lastTurn, group) - 1;
}

/** Returns the nodes that may campaign at the same time as this node: the candidates, and the group of this node. */
export function listCompetingNodes(context: StepContext): ReadonlySet<NodeId> {
  const { priorities } = context.state.config;
  const ranked = listContenders(context).sort((a, b) => (outranks(a, b, priorities) ? -1 : 1));
  const first = findGroup(context, ranked) * candidatesMax;
  return new Set([...ranked.slice(0, candidatesMax), ...ranked.slice(first, first + candidatesMax)]);
}
