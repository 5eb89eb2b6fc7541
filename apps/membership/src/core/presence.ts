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

interface Departed<T> {
  readonly member: T;
  readonly at: number;
}

/**
 * Stores dead and left members, so that users can still list them. The memberlist library itself removes such members soon. `now` is a time
 * of the monotonic clock (ms).
 */
export class DepartedMembers<T extends { readonly name: string }> {
  readonly #departed = new Map<string, Departed<T>>();

  constructor(
    private readonly rememberMs: number,
    private readonly membersMax: number,
  ) {}

  recordDeparture(member: T, now: number): void {
    this.#departed.delete(member.name);
    this.#departed.set(member.name, { member, at: now });
    this.#removeExpired(now);
  }

  recordReturn(name: string): void {
    this.#departed.delete(name);
  }

  list(now: number): T[] {
    this.#removeExpired(now);
    return [...this.#departed.values()].map(({ member }) => member);
  }

  /** The map is in the order in which the members left, so the oldest entries come first. */
  #removeExpired(now: number): void {
    for (const [name, { at }] of this.#departed) {
      if (now - at <= this.rememberMs && this.#departed.size <= this.membersMax) return;
      this.#departed.delete(name);
    }
  }
}
