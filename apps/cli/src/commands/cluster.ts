import { type ReplyOf, type Survival, type getLeader, api } from '@das/contracts';
import type { Context } from '../context.js';

type LeaderView = ReplyOf<typeof getLeader>;

/** Returns the election problems that the node reported, without duplicates. */
export const listLeaderProblems = ({ noLeaderReason, configMismatch }: LeaderView): string[] =>
  [...new Set([noLeaderReason, configMismatch])].flatMap((reason) => (reason === undefined ? [] : [reason]));

/** `das leader`: prints the leader and its term. */
export async function printLeader(context: Context): Promise<void> {
  const view = await (await context.createClient()).call(api.getLeader, {});
  const known = view.leader === undefined ? 'no leader is known' : `${view.leader}  term ${view.term}`;
  await context.print(view, [known, ...listLeaderProblems(view)].join('\n'));
}

/** Returns the primary with its standbys, the verdict, and its reasons. */
export function describeSurvival({ survives, reasons, primary, standbys }: Survival): string[] {
  const hasServers = primary !== undefined || standbys.length > 0;
  return [
    ...(hasServers ? [`primary ${primary ?? 'local'}, standbys ${standbys.join(', ') || 'none'}`] : []),
    `survives the loss of one machine: ${survives ? 'yes' : 'no'}`,
    ...reasons,
  ];
}
