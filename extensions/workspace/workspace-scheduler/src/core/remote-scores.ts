import type { NodeId } from '@das/kernel';

/** A node leaves a job after this number of strikes in a row. An exit code counts on a remote node after this number of confirmations. */
export const repeatsMax = 3;

interface Score {
  strikes: number;
  struckAt: number;
  pace?: number;
  /** For each exit code, the number of items that have ended with it on the remote node, and then locally. */
  readonly confirmations: Map<number, number>;
}

/** Counts how the parts of each remote node have ended. A new leader begins at zero, which only costs time. */
export class RemoteScores {
  readonly #scores = new Map<NodeId, Score>();

  #get(node: NodeId): Score {
    const score = this.#scores.get(node) ?? { strikes: 0, struckAt: -Infinity, confirmations: new Map() };
    this.#scores.set(node, score);
    return score;
  }

  /**
   * Counts a part that has fallen back, and returns whether the node must leave. The parts that ran at the same time probably had one
   * cause, so only a part that has started after the previous strike counts.
   */
  addStrike(node: NodeId, startedAt: number, now: number): boolean {
    const score = this.#get(node);
    if (startedAt < score.struckAt) return false;
    score.struckAt = now;
    return (score.strikes += 1) >= repeatsMax;
  }

  clearStrikes(node: NodeId): void {
    this.#get(node).strikes = 0;
  }

  /** Adds the pace of a committed part to a moving mean. */
  addPace(node: NodeId, pace: number): void {
    const score = this.#get(node);
    score.pace = ((score.pace ?? pace) + pace) / 2;
  }

  /** Returns the share of their time in which the recent parts of the node have not waited for files. Its first parts do not count. */
  getPace(node: NodeId): number | undefined {
    return this.#scores.get(node)?.pace;
  }

  addConfirmation(node: NodeId, exitCode: number): void {
    const { confirmations } = this.#get(node);
    confirmations.set(exitCode, (confirmations.get(exitCode) ?? 0) + 1);
  }

  listConfirmedCodes(node: NodeId): number[] {
    return [...(this.#scores.get(node)?.confirmations ?? [])].flatMap(([code, times]) =>
      times < repeatsMax ? [] : code,
    );
  }
}
