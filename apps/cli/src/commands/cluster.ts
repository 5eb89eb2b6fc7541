import { type ReplyOf, type Survival, type getLeader } from '@das/contracts';

type LeaderView = ReplyOf<typeof getLeader>;

/** Returns the election problems that the node reported, without duplicates. */
export const listLeaderProblems = ({ noLeaderReason, configMismatch }: LeaderView): string[] =>
  [...new Set([noLeaderReason, configMismatch])].flatMap((reason) => (reason === undefined ? [] : [reason]));

/** Returns the primary with its standbys, the verdict, and its reasons. */
export function describeSurvival({ survives, reasons, primary, standbys }: Survival): string[] {
  const hasServers = primary !== undefined || standbys.length > 0;
  return [
    ...(hasServers ? [`primary ${primary ?? 'local'}, standbys ${standbys.join(', ') || 'none'}`] : []),
    `survives the loss of one machine: ${survives ? 'yes' : 'no'}`,
    ...reasons,
  ];
}
