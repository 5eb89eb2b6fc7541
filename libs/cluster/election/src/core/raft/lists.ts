import type { NodeId } from '@das/kernel';
import type { StepContext } from '../elector/step-context.js';
import type { RaftMessage, RaftState } from './types.js';
import { calculateMajority, hashVoters } from './voters.js';

type RaftContext = StepContext<RaftState>;

const formatList = (voters: readonly NodeId[]): string =>
  voters.length === 0 ? 'none' : [...voters].sort().join(', ');

/**
 * Returns whether the sender of a message has the same list of voters as this node. If not, the caller ignores the message. This function
 * logs each different list once per sender.
 */
export function hasSameVoters(context: RaftContext, { from, voters, list = [] }: RaftMessage): boolean {
  const { config, strangers, agreed } = context.state;
  const same = voters === hashVoters(config.voters);
  if (same && agreed.has(from)) return true;
  const changes = { agreed: new Set(agreed), strangers: new Map(strangers) };
  if (same) {
    changes.agreed.add(from);
    changes.strangers.delete(from);
  } else {
    changes.agreed.delete(from);
    changes.strangers.set(from, voters);
  }
  if (!same && strangers.get(from) !== voters) reportOtherList(context, from, list);
  context.change(changes);
  return same;
}

function reportOtherList(context: RaftContext, from: NodeId, list: readonly NodeId[]): void {
  const { self, voters } = context.state.config;
  const message =
    `${from} has another list of voters (${formatList(list)}) than ${self} (${formatList(voters)}): ` +
    `neither counts the other's votes; stop all control nodes and start them again`;
  context.emit({ kind: 'log', level: 'warn', message });
}

/**
 * Compares this node's list of voters with the list of the voters that elected a leader. If the lists differ, one of them is a mistake,
 * probably the one that fewer nodes use. A majority of the leader's list elected the leader, so at least that many nodes use the leader's
 * list.
 * If fewer nodes are known to use this node's list, this node neither votes nor leads until a leader is elected with its list. Otherwise, a
 * node whose list contains only itself would elect itself again and again.
 */
export function compareVoterLists(context: RaftContext, leader: NodeId, theirs: readonly NodeId[]): void {
  const { config, agreed, configMismatch } = context.state;
  const { voters, self } = config;
  if (hashVoters(theirs) === hashVoters(voters)) return context.change({ configMismatch: undefined });
  const ours = new Set(agreed).add(self).size;
  if (calculateMajority(theirs) <= ours) return;
  context.change({ configMismatch: { leader, voters: theirs } });
  const message = describeMismatch(context.state);
  if (
    message !== undefined &&
    (configMismatch === undefined || hashVoters(configMismatch.voters) !== hashVoters(theirs))
  )
    context.emit({ kind: 'log', level: 'error', message });
}

/** Returns a message that contains both lists and says what to change. */
export function describeMismatch({ config, configMismatch }: RaftState): string | undefined {
  if (configMismatch === undefined) return undefined;
  const { self, voters } = config;
  return (
    `${self} has the voters ${formatList(voters)}, but ${configMismatch.leader} was elected by ${formatList(configMismatch.voters)}: ` +
    `${self} neither votes nor leads; stop all control nodes and start them again`
  );
}
