import type { NodeId } from '@das/kernel';
import type { RaftMessage, ElectorState } from '@das/election';
import type { BullyState, RaftState } from '@das/election/testing';
import type { SimNode } from './sim-node.js';

type AnyState = Partial<BullyState & RaftState> & ElectorState;

/** Checks the votes and quorum leases of `raft` by their rounds. `InvariantChecker` checks the terms. */
export class Ballots {
  readonly #votes = new Map<string, NodeId>();
  readonly #won = new Map<number, string>();
  readonly #stored = new Map<NodeId, number>();
  #highest = 0;

  constructor(
    private readonly votersCount: number,
    private readonly fail: (text: string) => never,
  ) {}

  /** Checks a vote that a voter sends to a candidate. A voter must not vote for two candidates in one round. */
  checkVote(voter: NodeId, message: Extract<RaftMessage, { kind: 'voteReply' }>, to: NodeId): void {
    if (!message.granted || message.pre) return;
    const key = `${message.round}:${voter}`;
    const other = this.#votes.get(key);
    if (other !== undefined && other !== to)
      this.fail(`${voter} votes for ${other} and ${to} in round ${message.round}`);
    this.#votes.set(key, to);
  }

  /** Checks that the stored round never decreases, even across restarts. */
  checkStoredRound(node: NodeId, round: number): void {
    const before = this.#stored.get(node) ?? 0;
    if (round < before) this.fail(`${node} stored round ${round} after ${before}`);
    this.#stored.set(node, round);
  }
  recordDiskLoss(node: NodeId): void {
    this.#stored.delete(node);
  }

  checkStep(node: SimNode, state: AnyState, others: readonly SimNode[], now: number): void {
    if (state.phase === 'calling' && state.election !== undefined && state.deadlines.ok === undefined)
      this.fail(`${node.name} waits for OK without a timer`);
    if (state.phase === 'awaiting' && state.election !== undefined && state.deadlines.coordinator === undefined)
      this.fail(`${node.name} awaits forever`);
    if (state.ballot !== undefined && state.deadlines.ballot === undefined)
      this.fail(`${node.name} waits for votes without a timer`);
    const own = state.quorumLease;
    if (own === undefined) return;
    this.#checkWin(node, own.round);
    if (now >= node.clock.toTrueTime(own.until)) return;
    for (const other of others) {
      const theirs = (other.state as AnyState).quorumLease;
      if (theirs === undefined || now >= other.clock.toTrueTime(theirs.until)) continue;
      this.fail(`${node.name} (round ${own.round}) and ${other.name} (round ${theirs.round}) both hold a valid lease`);
    }
  }

  #checkWin(node: SimNode, round: number): void {
    const winner = `${node.name}/${node.life}`;
    const before = this.#won.get(round);
    if (before === winner) return;
    if (before !== undefined) this.fail(`${before} and ${winner} won round ${round}`);
    if (round < this.#highest) this.fail(`${winner} won round ${round} after round ${this.#highest}`);
    this.#won.set(round, winner);
    this.#highest = round;
    this.#countVotes(node.name, round);
  }

  #countVotes(winner: NodeId, round: number): void {
    const votes = [...this.#votes].filter(([key, to]) => key.startsWith(`${round}:`) && to === winner).length + 1;
    if (votes * 2 <= this.votersCount)
      this.fail(`${winner} leads in round ${round} with ${votes} of ${this.votersCount} votes`);
  }
}
