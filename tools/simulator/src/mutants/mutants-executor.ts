import type { ExecutorEvent, ExecutorState } from '@das/executor-core';
import * as directed from './directed.js';
import { commitRepliesAreLost } from './directed-default-mode.js';
import { keptAttemptHasEnded } from './directed-recall.js';
import type { Mutant } from './mutant.js';
import type { Mutation } from '../cluster/mutation.js';

const changeInput = (
  change: (state: ExecutorState, event: ExecutorEvent) => [ExecutorState, ExecutorEvent],
): Mutation => ({
  wrapExecutor: (real) => (state, event) => real(...change(state, event)),
});

export const executorMutants: Readonly<Record<string, Mutant>> = {
  'an executor accepts lower terms': {
    mutation: changeInput((state, event) => [
      state,
      event.kind === 'assigned' || event.kind === 'stopRequested'
        ? { ...event, term: Math.max(event.term, state.highestTerm) }
        : event,
    ]),
    directed: directed.lowerTermAfterARestart,
  },
  'an executor loses the highest term in a restart': {
    mutation: { replaceKeptTerm: () => 0 },
    directed: directed.lowerTermAfterARestart,
  },
  'an ended attempt may start again': {
    mutation: changeInput((state, event) => [
      event.kind === 'assigned' ? { ...state, ended: new Set() } : state,
      event,
    ]),
    seedsMax: 60,
  },
  'an executor counts every attempt as one slot': {
    mutation: changeInput((state, event) => [
      state,
      event.kind === 'assigned'
        ? { ...event, assignments: event.assignments.map((one) => ({ ...one, slots: 1 })) }
        : event,
    ]),
    seedsMax: 40,
  },
  'the end of an attempt is not reported again': {
    mutation: {
      wrapExecutor: (real) => (state, event) => {
        const result = real(state, event);
        return { ...result, effects: result.effects.filter(({ kind }) => kind !== 'repeatReport') };
      },
    },
    directed: directed.endIsAskedAgain,
  },
  'the kept items of a divided part run next to their assigned attempt': {
    mutation: changeInput((state, event) => [event.kind === 'divided' ? { ...state, ended: new Set() } : state, event]),
    directed: keptAttemptHasEnded,
  },
  'the kept items of a divided part need no slot': {
    mutation: changeInput((state, event) => [
      state,
      event.kind === 'divided' && event.kept ? { ...event, kept: { ...event.kept, slots: 0 } } : event,
    ]),
    seedsMax: 40,
  },
  'an executor ignores the end of a job': {
    mutation: {
      wrapExecutor: (real) => (state, event) =>
        event.kind === 'jobEnded' ? { state, effects: [], verdict: 'accepted' } : real(state, event),
    },
    directed: directed.jobEnds,
  },
  'a commit is not repeated after a lost reply': { mutation: { commitOnce: true }, directed: commitRepliesAreLost },
  'a client that changes its node reads the results from the start': {
    mutation: { forgetfulClient: true },
    seedsMax: 60,
  },
};
