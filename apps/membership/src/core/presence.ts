import type { MemberState } from '@das/contracts';

/** The gossip address that a node has announced over NATS. */
interface Presence {
  readonly address: string;
  readonly startedAt: number;
}

/** An entry of the member list. `startedAt` is unknown for a foreign member. */
export interface KnownMember {
  readonly state: MemberState;
  readonly address: string;
  readonly startedAt: number | undefined;
}

/**
 * Returns whether this node must join a node that announced itself. The argument `known` is the member with the same name.
 * The node must be joined if gossip does not know it, considers it dead, or does not know yet that it was restarted. If a member at another
 * address uses the same name, a join is useless, because gossip would ignore the node.
 */
export function mustJoin(presence: Presence, known: KnownMember | undefined): boolean {
  if (known === undefined || known.state === 'dead' || known.state === 'left') return true;
  if (known.address !== presence.address) return known.state === 'suspect';
  return known.startedAt !== undefined && known.startedAt !== presence.startedAt;
}
