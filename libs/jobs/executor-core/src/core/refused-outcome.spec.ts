import { limits } from '@das/contracts';
import { type RefusedRun, toRefusedOutcome } from './refused-outcome.js';

/** Item 14 was running, and all items have used the network, but changed no file. */
const usual: RefusedRun = {
  range: { from: 10, to: 20 },
  receivedUpTo: 14,
  failures: [],
  intactUpTo: 20,
  effectsFrom: 10,
  begunUpTo: 15,
};

function decide(run: Partial<RefusedRun>) {
  const outcome = toRefusedOutcome({ ...usual, ...run }, () => ({ code: 'REMOTE_REFUSED', message: 'private' }));
  return { ...outcome, failures: outcome.failures.map(({ item }) => item) };
}

const rest = { from: 15, to: 20 };

it('keeps the finished items that have changed no file, and fails the running one', () => {
  expect(decide({ intactUpTo: 14 })).toEqual({ done: [{ from: 10, to: 14 }], failures: [14], unfinished: [rest] });
});

it('keeps the failure of a finished item', () => {
  const failures = [{ item: 10, code: 'EXIT_1', message: 'exit code 1' }];
  expect(decide({ failures })).toMatchObject({ done: [{ from: 11, to: 14 }], failures: [10, 14] });
});

it('runs the items before the first effect again if their changes are lost', () => {
  const unfinished = [{ from: 10, to: 14 }, rest];
  expect(decide({ intactUpTo: 10, effectsFrom: 14 })).toEqual({ done: [], failures: [14], unfinished });
});

it('fails a finished item that has an effect and has lost its changes', () => {
  const { failures } = decide({ intactUpTo: 12, effectsFrom: 12, begunUpTo: 10 });
  expect(failures).toEqual([12, 13]);
});

it('marks the begun items for which a commit has no room', () => {
  const named = limits.failuresPerCommitMax;
  const { failures, unfinished } = decide({ range: { from: 10, to: 9_000 }, begunUpTo: 8_000 });
  expect(failures).toHaveLength(named);
  expect(unfinished).toEqual([
    { from: 14 + named, to: 8_000, begun: 'failed' },
    { from: 8_000, to: 9_000 },
  ]);
});
