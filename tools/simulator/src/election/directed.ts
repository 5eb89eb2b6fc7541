import { type ElectionEffect, type ElectorState, type ElectionStrategy } from '@das/election';
import { raft, type RaftState, RaftProbe } from '@das/election/testing';
import type { Mutation } from './cluster-options.js';
import { SimCluster } from './sim-cluster.js';

/**
 * A scenario that tests one safety rule of elections, and that rarely occurs in random runs. The scenario throws an error if `mutation`
 * removes this rule.
 */
export type DirectedScenario = (mutation: Mutation) => void;

const expectThat = (holds: boolean, text: string): void => {
  if (!holds) throw new Error(text);
};
const mutateStrategy = <S extends ElectorState>(
  real: ElectionStrategy<S>,
  { wrapStrategy: strategy }: Mutation,
): ElectionStrategy<S> => (strategy === undefined ? real : (strategy(real) as unknown as ElectionStrategy<S>));
const createRaftProbe = (mutation: Mutation): RaftProbe => new RaftProbe(mutateStrategy<RaftState>(raft, mutation));
const hasGrant = (effects: readonly ElectionEffect[]): boolean =>
  effects.some((e) => e.kind === 'send' && e.message.kind === 'voteReply' && e.message.granted);

/**
 * A voter restarts quickly after it has promised to support only its leader. Then a candidate requests its vote. The voter must not vote
 * until its promise has expired.
 */
export const askRestartedVoter: DirectedScenario = (mutation) => {
  const probe = createRaftProbe(mutation);
  probe.feed({ kind: 'voteLoaded', vote: { round: 4, votedFor: 'a' as never } });
  probe.advanceTo(20);
  const early = [...probe.receive('c', { kind: 'vote', round: 5 }), ...probe.confirmVote()];
  expectThat(!hasGrant(early), 'a voter voted although a promise of its previous run may be valid');
  probe.advanceTo(1_200);
  expectThat(
    hasGrant([...probe.receive('c', { kind: 'vote', round: 5 }), ...probe.confirmVote()]),
    'the voter never votes again',
  );
};

/**
 * A voter's reply to a heartbeat arrives late. The quorum lease must count from the time at which the leader sent the heartbeat, because
 * the voter's promise to support only this leader began before the reply arrived.
 */
export const answerComesLate: DirectedScenario = (mutation) => {
  const probe = createRaftProbe(mutation).becomeVoter().becomeLeader();
  probe.advanceTo(probe.now + 125).fireTimer('quorum');
  const sentAt = probe.now;
  const { round, seq } = probe.state.quorumLease as { round: number; seq: number };
  probe.advanceTo(sentAt + 750);
  probe.receive('a', { kind: 'heartbeatReply', round, seq, highest: round });
  expectThat((probe.state.quorumLease?.until ?? 0) <= sentAt + 900, 'the quorum lease is counted from the reply');
};

/** A candidate of a higher round requests the vote of a leader with a valid quorum lease. The leader must reject the request. */
export const leaderIsAsked: DirectedScenario = (mutation) => {
  const probe = createRaftProbe(mutation).becomeVoter().becomeLeader();
  probe.advanceTo(probe.now + 100);
  const { round } = probe.state.vote;
  const effects = [...probe.receive('c', { kind: 'vote', round: round + 1 }), ...probe.confirmVote()];
  expectThat(!hasGrant(effects), 'a leader voted for another node');
};

/**
 * A candidate is suspended while it waits for votes. A vote that arrives after the suspension must not count, because the voter's promise
 * to support this candidate may have expired.
 */
export const candidateWasPaused: DirectedScenario = (mutation) => {
  const probe = createRaftProbe(mutation).becomeVoter().requestVotes();
  probe.advanceTo(probe.now + 2_000);
  probe.reply('a', probe.state.vote.round, false);
  expectThat(probe.state.quorumLease === undefined, 'a vote counted after its ballot had expired');
};

/**
 * Two candidates request the vote of the same voter in one round. The voter must reject the second request, even if its promise to support
 * the first candidate has expired.
 */
export const secondAskInOneRound: DirectedScenario = (mutation) => {
  const probe = createRaftProbe(mutation).becomeVoter();
  probe.receive('a', { kind: 'vote', round: 5 });
  expectThat(hasGrant(probe.confirmVote()), 'the first candidate gets no vote');
  probe.advanceTo(probe.now + 1_200);
  const effects = [...probe.receive('c', { kind: 'vote', round: 5 }), ...probe.confirmVote()];
  expectThat(!hasGrant(effects), 'two votes in one round');
};

/** A candidate requests the vote of a voter that has promised to support only its leader. The voter must reject the request. */
export const askBoundVoter: DirectedScenario = (mutation) => {
  const probe = createRaftProbe(mutation).becomeVoter();
  probe.receive('a', { kind: 'heartbeat', round: 3, seq: 1 });
  probe.confirmVote();
  const effects = [
    ...probe.advanceTo(probe.now + 900).receive('c', { kind: 'vote', round: 4 }),
    ...probe.confirmVote(),
  ];
  expectThat(!hasGrant(effects), 'a voter broke its promise');
};

/** A node is disconnected for an hour. It must not start new rounds during this time. */
export const aloneForAnHour: DirectedScenario = (mutation) => {
  const cluster = new SimCluster({ seed: 3, nodes: ['a', 'b', 'c'], strategy: 'raft', mutation, trace: false });
  cluster.startAll();
  cluster.time.advanceTo(6_000);
  const [alone] = cluster.names.filter((name) => !cluster.listActingLeaders().includes(name));
  const { round } = cluster.getState<RaftState>(alone as string).vote;
  for (const other of cluster.names) cluster.links.cut(alone as string, other);
  cluster.time.advanceTo(3_606_000);
  expectThat(cluster.getState<RaftState>(alone as string).vote.round === round, 'a disconnected node raised its round');
};

/** A leader is suspended while one of its writes is pending. When it continues, another node leads, so the store must reject the write. */
const sleeper =
  (strategy: 'raft' | 'lease'): DirectedScenario =>
  (mutation) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = new SimCluster({
        seed,
        nodes: ['a', 'b', 'c'],
        latencyMs: [20, 60],
        strategy,
        mutation,
        trace: false,
      });
      cluster.startAll();
      cluster.time.advanceTo(8_000 + seed * 31);
      for (const name of cluster.listActingLeaders()) {
        cluster.pause(name);
        cluster.time.callAfter(10_000, () => cluster.resume(name));
      }
      cluster.time.advanceTo(30_000);
    }
  };
export const sleepingLeader = { raft: sleeper('raft'), lease: sleeper('lease') };
