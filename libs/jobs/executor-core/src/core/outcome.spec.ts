import {
  type Assignment,
  type CommitRequest,
  type Failure,
  type ItemFailure,
  type OpenPart,
  type Range,
  formatPartId,
  limits,
} from '@das/contracts';
import * as fc from 'fast-check';
import { parseJobId, parseNodeId } from '@das/kernel';
import {
  type PartOutcome,
  countDoneItems,
  divideRest,
  findKeptAttempt,
  toInDoubtOutcome,
  toPartOutcome,
  toRecallOutcome,
  toSharedCrashOutcome,
} from './outcome.js';
import { toAttemptKey } from './attempt.js';
import { toCrashOutcome } from './interruption.js';
import { step } from './executor.js';
import { type ExecutorEvent, createExecutor } from './executor-state.js';

const reason: Failure = { code: 'ITEM_CRASHED', message: 'gone' };
const createFailure = (item: number): ItemFailure => ({ code: 'ITEM_RAISED', message: 'no', item });

/** Returns every item of the outcome with its result. */
function fates({ done, failures, unfinished }: PartOutcome): Array<[item: number, fate: string]> {
  const each = (ranges: readonly Range[], fate: string): Array<[number, string]> =>
    ranges.flatMap(({ from, to }) => Array.from({ length: to - from }, (_, n): [number, string] => [from + n, fate]));
  return [
    ...each(done, 'done'),
    ...failures.map(({ item }): [number, string] => [item, 'failed']),
    ...each(unfinished, 'unfinished'),
  ].sort(([a], [b]) => a - b);
}

/** Generates a part, its progress, and its failed items. */
const story = fc
  .record({ from: fc.nat(1000), length: fc.integer({ min: 1, max: 200 }) })
  .chain(({ from, length }) =>
    fc.record({
      range: fc.constant({ from, to: from + length }),
      received: fc.integer({ min: from, max: from + length }),
      current: fc.option(fc.integer({ min: from - 3, max: from + length + 3 }), { nil: undefined }),
      picks: fc.uniqueArray(fc.nat(length), { maxLength: limits.failuresPerCommitMax }),
    }),
  )
  .map(({ picks, ...rest }) => ({
    ...rest,
    failures: picks
      .map((pick) => rest.range.from + pick)
      .filter((item) => item < rest.received)
      .sort((a, b) => a - b)
      .map(createFailure),
  }));

describe('the outcome of a part', () => {
  it('covers each item exactly once, for all combinations of received, failed and crashed items', async () => {
    await fc.assert(
      fc.property(
        story,
        fc.boolean(),
        fc.boolean(),
        ({ range, received, current, failures }, crash, mayHaveEffects) => {
          const run = { range, next: received, failures, begunUpTo: (current ?? 0) + 1, mayHaveEffects };
          const outcome = crash
            ? toCrashOutcome(run, { suspect: current ?? 'any', describe: () => reason })
            : divideRest(toPartOutcome(range, received, failures), range, received - range.from, { partMs: 7 });
          expect(countDoneItems(outcome)).toBe(received - range.from - failures.length);
          const items = Array.from({ length: range.to - range.from }, (_, n) => range.from + n);
          expect(fates(outcome).map(([item]) => item)).toEqual(items);
          const all = [...outcome.done, ...outcome.unfinished];
          expect(all.every(({ from, to }) => from < to)).toBe(true);
          expect(outcome.failures.length).toBeLessThanOrEqual(limits.failuresPerCommitMax);
        },
      ),
    );
  });
});

describe('the rest of a part whose time slice has ended', () => {
  it.each<[string, ranMs: number, partMs: number, rest: number, items: number, parts: number]>([
    ['is divided into parts of the given duration', 100, 300, 70, 30, 3],
    ['has parts with at least one item', 100, 1, 64, 1, 64],
    ['has at most 64 parts', 100, 10, 128, 2, 64],
    ['is one part if its items take no time', 0, 1_000, 128, 128, 1],
  ])('%s', (_rule, ranMs, partMs, rest, items, parts) => {
    const range = { from: 0, to: 10 + rest };
    const { done, unfinished } = divideRest(toPartOutcome(range, 10), range, ranMs, { partMs });
    expect(done).toEqual([{ from: 0, to: 10 }]);
    expect(unfinished[0]).toEqual({ from: 10, to: 10 + items });
    expect(unfinished).toHaveLength(parts);
  });

  it.each([
    [4, 4],
    [1_000, 52],
  ])('with a maximum of %i parts has %i after four slow items', (partsMax, parts) => {
    const range = { from: 0, to: 263 };
    expect(divideRest(toPartOutcome(range, 4), range, 1_000, { partMs: 1_000, partsMax }).unfinished).toHaveLength(
      parts,
    );
  });

  it.each([2, 8, 32])('spreads slow items that follow each other over %i slots', (slots) => {
    const items = 10_000;
    const slowItems = 4 * slots;
    const slowMs = 2_000;
    const timeSlice = { partMs: 1_000, partsMax: 2 * slots };
    const freeAtMs = Array.from({ length: slots }, () => 0);
    const waiting = [{ range: { from: 0, to: items }, readyAtMs: 0 }];
    for (const { range, readyAtMs } of waiting) {
      // A slow item outlasts the time slice of its part. The other items take no time.
      const [next, ranMs] = range.from < slowItems ? [range.from + 1, slowMs] : [range.to, 0];
      const slot = freeAtMs.indexOf(Math.min(...freeAtMs));
      const endMs = (freeAtMs[slot] = Math.max(freeAtMs[slot]!, readyAtMs) + ranMs);
      const { unfinished } = divideRest(toPartOutcome(range, next), range, ranMs, timeSlice);
      waiting.push(...unfinished.map((rest) => ({ range: rest, readyAtMs: endMs })));
    }
    // Each division takes one round, until the parts are as small as the slow items.
    const divisions = Math.ceil(Math.log(items) / Math.log(timeSlice.partsMax));
    expect(Math.max(...freeAtMs)).toBeLessThanOrEqual((slowItems / slots + divisions) * slowMs);
  });
});

describe('a part that runs several items at once', () => {
  const range = { from: 0, to: 10 };
  const listStarts = ({ unfinished }: PartOutcome): number[] => unfinished.map(({ from }) => from);

  it('gives each item that ran during a crash a part of its own, and fails none', () => {
    const outcome = toSharedCrashOutcome(range, 2, { from: 2, to: 5 }, []);
    expect({ done: outcome.done, failures: outcome.failures, starts: listStarts(outcome) }).toEqual({
      done: [{ from: 0, to: 2 }],
      failures: [],
      starts: [2, 3, 4, 5],
    });
  });

  it('divides its rest into parts that fill a slot', () =>
    expect(listStarts(divideRest(toPartOutcome(range, 3), range, 9_000, { partMs: 1_000 }, 3))).toEqual([3, 6, 9]));
});

const node = parseNodeId('n1');
function assign(from: number, to: number): Assignment {
  const part = formatPartId('map', from, to, 0);
  return { job: parseJobId('j'), generation: 1, part, attempt: 1, kind: 'map', from, to, tries: 0 };
}
const divided = assign(0, 9);
const kept = assign(3, 4);
const queued = assign(9, 10);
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
      { ...divided, kind: 'map', slots: 2, isExtra: true, lines: 'a\n' },
      {
        commit: { request: request as CommitRequest, items: 3 },
        reply: { outcome: 'committed', failed: [], children: live ? [{ part: kept.part, live } as OpenPart] : [] },
      },
    );

  it('exists only if the store lists it as live on this node', () => {
    expect(find([{ attempt: 1, node }])).toEqual({ ...kept, slots: 2, isExtra: true });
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

it('fails the items in doubt without a retry, and returns all that do not fit into the commit', () => {
  const items = Array.from({ length: 300 }, (_, at) => at + 1);
  const { failures, unfinished } = toInDoubtOutcome({ from: 0, to: 400 }, items);
  expect(failures[0]).toMatchObject({ item: 1, code: 'ITEM_IN_DOUBT', retry: false });
  expect(unfinished).toEqual([
    { from: 0, to: 1 },
    { from: 221, to: 400 },
  ]);
});
