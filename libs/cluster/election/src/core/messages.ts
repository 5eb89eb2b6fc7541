import type { BodyOf, coordinator } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { CoordinatorMessage, ElectionEffect } from './types.js';

/**
 * Timeouts of a claim (ms). Each try may take longer than a try of a renewal, because a node that claims a term has no lease that could
 * expire.
 */
export const claimOptions = { tryMs: 500, timeoutMs: 1_500 };
/**
 * Timeouts of a renewal (ms). The request is repeated every 400 ms until a reply arrives, for at most 2 s. A later reply would be of little
 * use, because the lease ends 3 s after the first request.
 */
export const renewOptions = { tryMs: 400, timeoutMs: 2_000 };
/** Time between a failed request for the store's current term and the next try (ms). */
export const readTermAgainMs = 2_000;
/** Interval at which the election reads the list of members, in case it has not noticed that the message about a change was lost (ms). */
export const membersPollMs = 60_000;
/** Time between a failed request for the list of members and the next try (ms). */
export const readMembersAgainMs = 2_000;

/** Returns the announcement that `leader` publishes for this effect. `now` is its monotonic clock (ms). Only `raft` has `voters`. */
export function toCoordinatorBody(
  { term, resigned, trustUntil, epoch, to, lagMs, reason }: Extract<ElectionEffect, { kind: 'announce' }>,
  leader: NodeId,
  now: number,
  voters: readonly NodeId[] | undefined,
): BodyOf<typeof coordinator> {
  const trustMs = Math.max(0, trustUntil - now);
  return { leader, term, resigned, trustMs, epoch, to, lagMs, reason, ...(voters && { voters: [...voters] }) };
}

/** Converts a received announcement of a leader to the message that the strategies expect. */
export function toCoordinatorMessage({
  leader,
  term,
  resigned,
  to,
  lagMs,
  voters,
}: BodyOf<typeof coordinator>): CoordinatorMessage {
  return { kind: 'coordinator', leader, term, resigned, to, lagMs, voters };
}
