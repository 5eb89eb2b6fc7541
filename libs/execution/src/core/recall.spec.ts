import { type Assignment, type CommitRequest, type OpenPart, formatPartId } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { toAttemptKey } from './attempt.js';
import { step } from './executor.js';
import { type ExecutorEvent, createExecutor } from './executor-state.js';
import { findKeptAttempt, toRecallOutcome } from './recall.js';

const node = parseNodeId('n1');
function assign(from: number, to: number): Assignment {
  const part = formatPartId('map', from, to, 0);
  return { job: parseJobId('j'), generation: 1, part, attempt: 1, kind: 'map', from, to, tries: 0 };
}
const [divided, kept, queued] = [assign(0, 9), assign(3, 4), assign(9, 10)];
const range = (from: number, to: number) => ({ from, to });

describe('the outcome of a recall', () => {
  it('partitions the part', () => {
    const failures = [{ item: 1, code: 'X', message: 'no' }];
    expect(toRecallOutcome(divided, range(3, 4), failures)).toEqual({
      done: [range(0, 1), range(2, 3)],
      failures,
      kept: range(3, 4),
      unfinished: [range(4, 9)],
    });
  });

  it.each([range(3, 3), range(3, 10), range(0, 9)])('does not exist if %j has begun', (begun) => {
    expect(toRecallOutcome(divided, begun, [])).toBeUndefined();
  });
});

describe('the attempt of the kept items', () => {
  const find = (live: OpenPart['live'] | undefined, request: Partial<CommitRequest> = { node, kept: range(3, 4) }) =>
    findKeptAttempt(
      { ...divided, slots: 2, lines: 'a\n' },
      {
        commit: { request: request as CommitRequest, items: 3 },
        reply: { outcome: 'committed', failed: [], children: live ? [{ part: kept.part, live } as OpenPart] : [] },
      },
    );

  it('exists only if the store lists it as live on this node', () => {
    expect(find([{ attempt: 1, node }])).toEqual({ ...kept, slots: 2 });
    expect(find([{ attempt: 1, node }], { node })).toBeUndefined();
    for (const live of [undefined, [{ attempt: 2, node }], [{ attempt: 1, node: parseNodeId('n2') }]])
      expect(find(live)).toBeUndefined();
  });

  /** Runs `divided` in the only slot, and returns the effects of its division. */
  function divide(next: Assignment | undefined, assignments: Assignment[], ...before: ExecutorEvent[]) {
    const events: ExecutorEvent[] = [{ kind: 'assigned', term: 1, assignments }, ...before];
    const start = events.reduce((state, event) => step(state, event).state, createExecutor(1, 1));
    const { effects } = step(start, { kind: 'divided', key: toAttemptKey(divided), kept: next });
    return effects.map((effect) => 'attempt' in effect && `${effect.kind} ${effect.attempt.assignment.part}`);
  }
  const end = (assignment: Assignment): ExecutorEvent => ({ kind: 'returned', key: toAttemptKey(assignment) });

  it('keeps the slot', () => {
    expect(divide(kept, [divided, queued])).toEqual(['continue map:3-4']);
  });

  it('does not continue if the store has rejected it, the node knows it already, or the worker was stopped', () => {
    expect(divide(undefined, [divided, queued])).toEqual(['stop map:0-9', 'start map:9-10']);
    expect(divide(kept, [divided, kept])).toEqual(['stop map:0-9', 'start map:3-4']);
    expect(divide(kept, [divided, kept], end(kept))).toEqual(['stop map:0-9']);
    expect(divide(kept, [divided], end(divided))).toEqual([]);
  });
});
