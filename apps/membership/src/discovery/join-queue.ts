import type { Cancel, Clock, NodeId, Rng } from '@das/kernel';
import { BackOff } from '../core/back-off.js';
import { membershipLimits } from '../limits.js';

/** A node that discovery has found. This node joins it if it is not in the member list. */
export interface FoundNode {
  readonly node: NodeId;
  readonly address: string;
  /**
   * Time at which the node's membership service started. Undefined if the node did not announce itself, but only replied to a request for
   * its address.
   */
  readonly startedAt: number | undefined;
  /** Revision of the keyring of that node. */
  readonly revision: number;
}

interface Joining {
  readonly clock: Clock;
  readonly rng: Rng;
  /** Returns the number of other present members. */
  readonly countOthers: () => number;
  /** Returns true if gossip does not list the node as present, so that it must be joined. */
  readonly isMissing: (found: FoundNode) => boolean;
  /** Joins a node. If that fails, reports the reason and resolves with false. Never rejects. */
  readonly join: (found: FoundNode) => Promise<boolean>;
}

const toRunKey = ({ node, address, startedAt }: FoundNode): string => `${node} ${address} ${startedAt ?? ''}`;

/**
 * Joins nodes that discovery has found.
 * - Several nodes learn of a new node at once, but only one of them needs to join it. So each node first waits for a random time, which is
 *   longer in a larger cluster. It then joins only if the new node is still missing.
 * - Several joins run concurrently, so that an unresponsive node does not block the others.
 * - After each failed join, the pause before the next try doubles. A restart of the other node resets the pause.
 */
export class JoinQueue {
  readonly #waiting = new Map<NodeId, FoundNode>();
  readonly #current = new Set<NodeId>();
  readonly #cancels = new Set<Cancel>();
  readonly #backOff = new BackOff(membershipLimits.joinAgainFirstMs, membershipLimits.joinsMax);
  #stopped = false;

  constructor(private readonly joining: Joining) {}

  add(found: FoundNode): void {
    if (this.#current.has(found.node) || !this.#isWanted(found)) return;
    if (this.#waiting.has(found.node) || this.#waiting.size < membershipLimits.joinsMax)
      this.#waiting.set(found.node, found);
    if (this.#current.size < membershipLimits.joinsAtOnceMax) void this.#processQueue();
  }

  /**
   * Ends the pauses after failed joins. Call this method if the reason for the failures may be gone, for example because this node has new
   * keys.
   */
  resetBackoff(): void {
    this.#backOff.clear();
  }

  stop(): void {
    this.#stopped = true;
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
    this.#waiting.clear();
  }

  #isWanted(found: FoundNode): boolean {
    const ready = this.#backOff.isReady(toRunKey(found), this.joining.clock.monotonic());
    return !this.#stopped && ready && this.joining.isMissing(found);
  }

  async #processQueue(): Promise<void> {
    for (let [next] = this.#waiting.values(); next !== undefined; [next] = this.#waiting.values()) {
      this.#waiting.delete(next.node);
      if (!this.#isWanted(next)) continue;
      this.#current.add(next.node);
      await this.#waitRandomly();
      // Check again, because another node may have joined the new node during the wait.
      if (this.#isWanted(next)) await this.#join(next);
      this.#current.delete(next.node);
    }
  }

  async #join(found: FoundNode): Promise<void> {
    const at = this.joining.clock.monotonic();
    if (await this.joining.join(found)) return this.#backOff.recordSuccess(toRunKey(found));
    const { joinAgainPerMemberMs, joinAgainMaxMs } = membershipLimits;
    const maxMs = Math.min(joinAgainMaxMs, joinAgainPerMemberMs * (1 + this.joining.countOthers()));
    this.#backOff.recordFailure(toRunKey(found), at, maxMs);
  }

  #waitRandomly(): Promise<void> {
    const { joinSpreadPerMemberMs, joinSpreadMaxMs } = membershipLimits;
    const spreadMs = Math.min(joinSpreadMaxMs, joinSpreadPerMemberMs * (1 + this.joining.countOthers()));
    return new Promise((resolve) => {
      const cancel = this.joining.clock.callAfter(
        this.joining.rng() * spreadMs,
        () => (this.#cancels.delete(cancel), resolve()),
      );
      this.#cancels.add(cancel);
    });
  }
}
