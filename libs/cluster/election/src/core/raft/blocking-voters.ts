import type { StepContext } from '../elector/step-context.js';
import { describeMismatch } from './lists.js';
import type { RaftState } from './types.js';
import { calculateMajority } from './voters.js';

/** Number of ballots that this node must lose before it reports which voters are missing. */
const lostBallotsMax = 2;

/** Logs why this node got no majority. Logs a reason only once, until it changes. */
export function reportBlockingVoters(context: StepContext<RaftState>): void {
  const blocked = describeBlockingVoters(context.state);
  if (blocked === context.state.blocked) return;
  context.change({ blocked });
  // `compareVoterLists` has already logged a configuration mismatch.
  if (blocked !== undefined && context.state.configMismatch === undefined)
    context.emit({ kind: 'log', level: 'warn', message: blocked });
}

function describeBlockingVoters(state: RaftState): string | undefined {
  const { ballot, recovery, lostBallots, config, strangers } = state;
  const { voters, self } = config;
  if (state.configMismatch !== undefined) return describeMismatch(state);
  const list = [...voters].sort().join(', ');
  if (recovery !== undefined) {
    if (recovery.reason === 'unread') return undefined;
    const missing = [...voters].sort().filter((node) => node !== self && !recovery.told.has(node));
    const reason = recovery.reason === 'empty' ? 'is empty' : 'cannot be read';
    const missingText = missing.length === 0 ? 'more replies are needed' : `no reply from ${missing.join(', ')}`;
    return `the vote store of ${self} ${reason}, so it must ask the other voters (${list}) for their rounds before it may vote; ${missingText}`;
  }
  if (ballot === undefined || lostBallots < lostBallotsMax) return undefined;
  const against = [...voters].sort().filter((node) => !ballot.granted.has(node));
  const replies = against.map((node) => {
    if (strangers.has(node)) return `${node} has another list of voters`;
    return `${node} ${ballot.refused.get(node) ?? 'does not answer'}`;
  });
  const needed = calculateMajority(voters);
  return `no leader: ${needed} of ${voters.length} voters (${list}) are needed, ${ballot.granted.size} agreed; ${replies.join('; ')}`;
}
