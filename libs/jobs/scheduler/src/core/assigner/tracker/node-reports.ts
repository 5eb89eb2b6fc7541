import { type AttemptRef, type ExecutorHeartbeat, type NodeAttempt, limits, toAttemptKey } from '@das/contracts';

/** If this number of consecutive heartbeats list an unknown attempt, the node must stop the attempt. */
const unknownHeartbeatsMax = 3;

/** What the heartbeats of one node have reported. Most heartbeats contain only the changes since the one before. */
export class NodeReports {
  /** The attempts of the node, by {@link toAttemptKey}. */
  readonly attempts = new Map<string, NodeAttempt>();
  /** For each attempt that the leader does not know, the number of consecutive heartbeats that listed it. */
  unknown = new Map<string, number>();
  /** The reason of a report that the node is lost, if the report came shortly after the last heartbeat. */
  suspectedLoss: string | undefined;
  /** Number of the heartbeat that `attempts` reflects. Undefined after a missed heartbeat, until one lists all attempts. */
  #sequence: number | undefined;
  /** The epoch of the last heartbeat after which `attempts` was known. */
  #epoch: string | undefined;

  constructor(public lastReceivedAt: number) {}

  /** Returns the keys of the changed attempts. Returns undefined if the attempts are unknown, because a heartbeat was missed. */
  add(heartbeat: ExecutorHeartbeat, now: number): { changed: string[]; hasRestarted: boolean } | undefined {
    const { epoch, sequence, attempts, ended } = heartbeat;
    this.lastReceivedAt = now;
    this.suspectedLoss = undefined;
    const isNext = epoch === this.#epoch && this.#sequence !== undefined && sequence === this.#sequence + 1;
    const isKnown = ended === undefined || (isNext && this.attempts.size <= limits.nodeAttemptsMax);
    this.#sequence = isKnown ? sequence : undefined;
    if (!isKnown) return undefined;
    const hasRestarted = epoch !== (this.#epoch ?? epoch);
    this.#epoch = epoch;
    if (ended === undefined) this.attempts.clear();
    for (const key of ended ?? []) this.attempts.delete(key);
    const changed = [...(ended ?? [])];
    for (const attempt of attempts) {
      const key = toAttemptKey(attempt);
      this.attempts.set(key, attempt);
      changed.push(key);
    }
    return { changed, hasRestarted };
  }

  /** Counts one heartbeat for these unknown attempts, and forgets all others. Returns those that the node must stop. */
  countUnknown(attempts: readonly NodeAttempt[]): AttemptRef[] {
    const before = this.unknown;
    this.unknown = new Map();
    return attempts.flatMap(({ job, generation, part, attempt }) => {
      const ref = { job, generation, part, attempt };
      const heartbeats = (before.get(toAttemptKey(ref)) ?? 0) + 1;
      if (heartbeats >= unknownHeartbeatsMax) return [ref];
      this.unknown.set(toAttemptKey(ref), heartbeats);
      return [];
    });
  }
}
