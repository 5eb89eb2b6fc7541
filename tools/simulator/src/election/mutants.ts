import type { NodeId } from '@das/kernel';
import {
  type RaftMessage,
  hashVoters,
  defaultTimings,
  type ElectionEvent,
  type ElectorState,
  type StrategyName,
} from '@das/election';
import type { RaftState, StepFunction, Mono } from '@das/election/testing';
import * as directed from './directed.js';
import type { DirectedScenario } from './directed.js';
import type { Mutation } from './cluster-options.js';

/**
 * A deliberate defect in simulated elections: one safety rule is removed, such as the store's check of terms. Tests check that the
 * simulation detects each defect.
 */
export interface Mutant {
  readonly strategies: readonly StrategyName[];
  readonly mutation: Mutation;
  /**
   * Maximum number of random runs until one of them detects the defect. Each run has three nodes. Omitted if only the scenario
   * {@link directed} detects it.
   */
  readonly seedsMax?: number;
  /** A scenario that detects the defect. Set if most random runs do not detect it, because other safety rules prevent its consequences. */
  readonly directed?: DirectedScenario;
}

type State = ElectorState & Partial<RaftState>;

/** Changes the state and the event before each step. */
const changeInput = (change: (state: State, event: ElectionEvent, now: Mono) => [State, ElectionEvent]): Mutation =>
  wrapStep((step) => (state, event, now, rng) => step(...change(state, event, now), now, rng));
/** Changes the state after each step. */
const changeResult = (change: (state: State, now: Mono) => State): Mutation =>
  wrapStep((step) => (state, event, now, rng) => {
    const done = step(state, event, now, rng);
    return { ...done, state: change(done.state, now) };
  });
const wrapStep = (wrap: (step: StepFunction<State>) => StepFunction<State>): Mutation => ({
  wrapStrategy: (real) => ({ ...real, step: wrap((state, event, now, rng) => real.step(state, event, now, rng)) }),
});

/** When a candidate requests votes, gives it the votes of all voters, although no voter has voted. */
const grantAllVotes = (pre: boolean): Mutation =>
  wrapStep((step) => (state, event, now, rng) => {
    const first = step(state, event, now, rng);
    const ballot = first.state.ballot;
    if (ballot === undefined || (ballot.kind === 'pre') !== pre || ballot.granted.size > 1) return first;
    const { voters, self } = first.state.config;
    const effects = [...first.effects];
    let current = first.state;
    for (const from of voters) {
      if (from === self || (current.ballot !== ballot && current.ballot?.kind !== ballot.kind)) continue;
      const next = step(current, { kind: 'message', message: grant(from, voters, ballot.round, pre) }, now, rng);
      current = next.state;
      effects.push(...next.effects);
    }
    return { state: current, effects };
  });

const grant = (from: NodeId, voters: readonly NodeId[], round: number, pre: boolean): RaftMessage => ({
  kind: 'voteReply',
  from,
  voters: hashVoters(voters),
  round,
  pre,
  granted: true,
  highest: round - 1,
});

const isMessage = <K extends string>(event: ElectionEvent, kind: K): boolean =>
  event.kind === 'message' && event.message.kind === kind;

/** The defects. Each name says what goes wrong. */
export const mutants: Readonly<Record<string, Mutant>> = {
  'a rejected claim counts as granted': {
    strategies: ['bully', 'raft', 'lease'],
    mutation: changeInput((state, event) => [
      state,
      event.kind === 'termClaimed' ? { ...event, granted: true } : event,
    ]),
    seedsMax: 60,
  },
  'the store accepts writes of earlier terms': { strategies: ['bully'], mutation: { noFence: true }, seedsMax: 20 },
  'the store accepts writes of earlier terms, with raft': {
    strategies: ['raft'],
    mutation: { noFence: true },
    directed: directed.sleepingLeader.raft,
  },
  'the store accepts writes of earlier terms, with lease': {
    strategies: ['lease'],
    mutation: { noFence: true },
    directed: directed.sleepingLeader.lease,
  },
  'the lease of the store lasts longer than three seconds': {
    strategies: ['bully', 'raft', 'lease'],
    mutation: { timings: { leaseMs: 4_500 } },
    seedsMax: 60,
  },
  'the lease of the store is counted from the reply': {
    strategies: ['bully', 'raft', 'lease'],
    mutation: changeInput((state, event, now) => [
      event.kind === 'renewed' && state.renewal !== undefined
        ? { ...state, renewal: { ...state.renewal, startedAt: now } }
        : state,
      event,
    ]),
    seedsMax: 100,
  },
  'higher terms are ignored': {
    strategies: ['bully', 'raft', 'lease'],
    mutation: changeInput((state, event) => [
      state,
      isMessage(event, 'coordinator') ? { kind: 'memberAlive', node: state.config.self } : event,
    ]),
    seedsMax: 60,
  },
  'votes are lost after a restart': { strategies: ['raft'], mutation: { noPersistence: true }, seedsMax: 100 },
  'a voter votes at once after a restart': {
    strategies: ['raft'],
    mutation: changeResult((state) => ({ ...state, bootUntil: -Infinity })),
    directed: directed.askRestartedVoter,
  },
  'no majority is needed': { strategies: ['raft'], mutation: grantAllVotes(false), seedsMax: 20 },
  'the quorum lease is counted from the reply': {
    strategies: ['raft'],
    mutation: changeInput((state, event, now) => {
      if (!isMessage(event, 'heartbeatReply') || state.quorumLease === undefined) return [state, event];
      const sent = new Map([...state.quorumLease.sent].map(([seq]) => [seq, now]));
      return [{ ...state, quorumLease: { ...state.quorumLease, sent } }, event];
    }),
    directed: directed.answerComesLate,
  },
  'the promise is shorter than the quorum lease': {
    strategies: ['raft'],
    mutation: { timings: { raft: { ...defaultTimings.raft, promiseMs: 300, electionMs: 350 } } },
    seedsMax: 100,
  },
  'a voter votes twice in one round': {
    strategies: ['raft'],
    mutation: changeInput((state, event) => [
      isMessage(event, 'vote') && state.vote !== undefined
        ? { ...state, vote: { ...state.vote, votedFor: undefined }, durable: undefined }
        : state,
      event,
    ]),
    seedsMax: 20,
    directed: directed.secondAskInOneRound,
  },
  'there is no pre-vote': {
    strategies: ['raft'],
    mutation: grantAllVotes(true),
    directed: directed.aloneForAnHour,
  },
  'a voter forgets its promise': {
    strategies: ['raft'],
    mutation: changeInput((state, event) => [
      isMessage(event, 'vote') ? { ...state, promise: undefined } : state,
      event,
    ]),
    directed: directed.askBoundVoter,
  },
  'a leader votes for other candidates': {
    strategies: ['raft'],
    mutation: changeInput((state, event) => [
      isMessage(event, 'vote') ? { ...state, quorumLease: undefined, promise: undefined } : state,
      event,
    ]),
    directed: directed.leaderIsAsked,
  },
  'a candidate completes an expired ballot after a suspension': {
    strategies: ['raft'],
    mutation: changeInput((state, event, now) => [
      isMessage(event, 'voteReply') && state.ballot !== undefined
        ? { ...state, ballot: { ...state.ballot, startedAt: now } }
        : state,
      event,
    ]),
    directed: directed.candidateWasPaused,
  },
  'a node replaces a leader that still renews its term': {
    strategies: ['lease'],
    mutation: wrapStep((step) => (...input) => {
      const { state, effects } = step(...input);
      return { state, effects: effects.map((one) => (one.kind === 'claimTerm' ? { ...one, ifExpired: false } : one)) };
    }),
    seedsMax: 20,
  },
  'a resignation also counts for later terms': {
    strategies: ['lease'],
    mutation: wrapStep((step) => (before, event, ...rest) => {
      const { state, effects } = step(before, event, ...rest);
      const termOver = state.termOver || (before.termOver && event.kind === 'termClaimed' && !event.granted);
      return { state: { ...state, termOver }, effects };
    }),
    seedsMax: 100,
  },
};
