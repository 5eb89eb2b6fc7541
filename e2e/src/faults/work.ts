import type { JobView, PartView } from '@das/contracts';
import { lines, script, sleepy, until } from '../harness.js';
import type { Rest } from '../rest.js';

/** A job and its expected result. The job takes long enough for a test to cause a fault during the job. */
export interface Work {
  readonly items: number;
  readonly submission: object;
  readonly expected: string;
}

/** Returns a job whose items each wait for `seconds`. The result of an item is twice its number. */
export const work = (items: number, seconds: number, itemsPerPart = 4): Work => ({
  items,
  submission: { code: script(sleepy(seconds)), input: { range: [0, items] }, itemsPerPart },
  expected: lines(items, (index) => index * 2),
});

/**
 * Waits until a fifth of the items is committed. Fails if more than four fifths are committed, because the job could end before the test
 * causes the fault.
 */
export async function waitForMidway(rest: Rest, id: string, { items }: Work): Promise<JobView> {
  const view = await until('a fifth is committed', async () => {
    const now = await rest.view(id);
    return now.items.committed >= items * 0.2 ? now : undefined;
  });
  expect(view.items.committed).toBeLessThanOrEqual(items * 0.8);
  return view;
}

/**
 * Checks the result of a job. It must be complete and in order. Each item must be in exactly one part, and each part must be committed
 * exactly once.
 */
export async function expectCompleteResult(rest: Rest, id: string, { items, expected }: Work): Promise<void> {
  const view = await rest.view(id);
  expect(view.failure).toBeUndefined();
  expect(view.state).toBe('succeeded');
  expect(await rest.results(id)).toBe(expected);
  const parts = await rest.parts(id);
  for (const part of parts) expect([part.part, commits(part)]).toEqual([part.part, 1]);
  const ranges = parts.map(({ part }) => parseRange(part)).sort(([one], [other]) => one - other);
  expect(ranges.map(([from]) => from)).toEqual([0, ...ranges.slice(0, -1).map(([, to]) => to)]);
  expect(ranges.at(-1)?.[1]).toBe(items);
  expectTermsNeverFall(parts);
}

const commits = ({ attempts }: PartView): number => attempts.filter(({ state }) => state === 'committed').length;

function parseRange(part: string): [number, number] {
  const [, from, to] = /^map:(\d+)-(\d+)/.exec(part) ?? [];
  return [Number(from), Number(to)];
}

/**
 * Checks that no old leader assigned a part after a new leader. To do so, sorts the attempts by their start, and checks that their terms
 * never decrease.
 */
function expectTermsNeverFall(parts: readonly PartView[]): void {
  const attempts = parts.flatMap((part) => part.attempts);
  const terms = attempts.sort((one, other) => one.startedAt - other.startedAt).map(({ term }) => term);
  expect(terms).toEqual([...terms].sort((one, other) => one - other));
}

/** Whether all test cases run, as in `npm test -- --full` and `npm test -- --nightly`. */
export const full = ['full', 'nightly'].includes(process.env['DAS_TEST_TIER'] ?? '');

/** Like `it`, for tests that run only if {@link full} is true. */
export const whenFull = full ? it : it.skip;

/** Returns the limit for a measured time (ms). Only the full tests have such limits, because a busy machine exceeds any of them. */
export const limitTime = (ms: number): number => (full ? ms : Infinity);

export const parseNodeNumber = (node: string): number => Number(node.split('-')[1]);
