import { type Assignment, formatPartId } from '@das/contracts';
import { type ExecutorEvent, createExecutor, step, toAttemptKey } from '@das/executor-core';
import { type DirectedScenario, createSpec, expectThat } from './directed.js';

function assign(from: number, to: number): Assignment {
  const part = formatPartId('map', from, to, 0);
  return { job: createSpec().job, generation: 1, part, attempt: 1, kind: 'map', from, to, tries: 0 };
}

/** The reply to a dividing commit is so late that a new leader has already assigned the kept attempt, and this attempt has ended. */
export const keptAttemptHasEnded: DirectedScenario = (mutation) => {
  const apply = mutation.wrapExecutor?.(step) ?? step;
  const divided = assign(0, 5);
  const kept = assign(2, 3);
  const events: ExecutorEvent[] = [
    { kind: 'assigned', term: 1, assignments: [divided, kept] },
    { kind: 'returned', key: toAttemptKey(kept) },
    { kind: 'divided', key: toAttemptKey(divided), kept },
  ];
  const { attempts } = events.reduce((state, event) => apply(state, event).state, createExecutor(2, 1));
  expectThat(attempts.size === 0, 'an attempt that has ended runs again');
};
