import type { NodeId } from '@das/kernel';
import { raft } from '../core/raft/raft.js';
import type { RaftMessage, RaftState } from '../core/raft/types.js';
import { hashVoters } from '../core/raft/voters.js';
import { defaultTimings } from '../core/timings.js';
import type { ElectionEffect, ElectionEvent, Step } from '../core/types.js';
import type { ElectorState } from '../core/state.js';
import type { ElectionStrategy } from '../core/election-strategy.js';

export const toNodeId = (name: string): NodeId => name as NodeId;
export const voters = ['a', 'b', 'c'].map(toNodeId);
type Unsigned<M> = M extends unknown ? Omit<M, 'voters' | 'from'> : never;

/** Node `b` among the voters a, b and c. The test provides the events, the replies of the store and the disk, and the time. */
export class Probe<S extends ElectorState> {
  state: S;
  now = 0;

  /** `storeSeen`: the node knows from the store that no leader was elected yet. */
  constructor(
    readonly strategy: ElectionStrategy<S>,
    storeSeen = true,
  ) {
    const config = {
      self: toNodeId('b'),
      instance: 'b1',
      priorities: {},
      voters,
      preempt: true,
      timings: defaultTimings,
    };
    this.state = strategy.createState(config);
    this.feed({ kind: 'started' });
    if (storeSeen) this.feed({ kind: 'termSeen', term: 0 });
    for (const name of voters) this.feed({ kind: 'memberAlive', node: name });
    this.feed({ kind: 'splitterHeartbeat', epoch: 'e1' });
  }

  feed(event: ElectionEvent): readonly ElectionEffect[] {
    const { state, effects }: Step<S> = this.strategy.step(this.state, event, this.now, () => 0);
    this.state = state;
    return effects;
  }
  /** Moves the clock. The job-splitter keeps sending heartbeats. */
  advanceTo(now: number): this {
    this.now = now;
    this.feed({ kind: 'splitterHeartbeat', epoch: 'e1' });
    return this;
  }
  fireTimer(timer: Extract<ElectionEvent, { kind: 'timer' }>['timer']): readonly ElectionEffect[] {
    return this.feed({ kind: 'timer', timer });
  }
}

export class RaftProbe extends Probe<RaftState> {
  constructor(strategy: ElectionStrategy<RaftState> = raft, storeSeen = true) {
    super(strategy, storeSeen);
  }
  /** Makes the node a voter that knows its earlier votes, and advances the time until it may vote. */
  becomeVoter(round = 1): this {
    this.feed({ kind: 'voteLoaded', vote: { round, votedFor: undefined } });
    return this.advanceTo(this.now + 1_200);
  }
  receive(sender: string, body: Unsigned<RaftMessage>, hash = hashVoters(voters)): readonly ElectionEffect[] {
    return this.feed({ kind: 'message', message: { ...body, from: toNodeId(sender), voters: hash } as RaftMessage });
  }
  reply(sender: string, round: number, pre: boolean, granted = true): readonly ElectionEffect[] {
    return this.receive(sender, { kind: 'voteReply', round, pre, granted, highest: round - 1 });
  }
  /** Replies to the node that its vote was saved, or that saving failed. */
  confirmVote(ok = true): readonly ElectionEffect[] {
    const { saving } = this.state;
    return saving === undefined ? [] : this.feed({ kind: 'voteSaved', vote: saving.vote, ok });
  }
  /** Lets the node campaign: it sends pre-votes, `a` agrees, and the node's own vote is saved. */
  requestVotes(): this {
    this.fireTimer('election');
    this.reply('a', this.state.vote.round + 1, true);
    this.confirmVote();
    return this;
  }
  winElection(): this {
    this.requestVotes();
    this.reply('a', this.state.vote.round, false);
    return this;
  }
  becomeLeader(): this {
    this.winElection();
    this.feed({ kind: 'termClaimed', above: 0, granted: true, term: 1, leader: toNodeId('b') });
    return this;
  }
}
