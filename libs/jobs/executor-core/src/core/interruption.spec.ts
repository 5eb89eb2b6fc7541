import { type ItemFailure, limits } from '@das/contracts';
import {
  type EndedRun,
  type Interruption,
  checkRetry,
  createBystanderFailure,
  isInterrupted,
  toCrashOutcome,
  toStoppedOutcome,
} from './interruption.js';

const range = (from: number, to: number) => ({ from, to });
/** Items 0 and 1 have finished, and items 2 to 4 have begun. */
const createRun = (change: Partial<EndedRun> = {}): EndedRun => ({
  range: range(0, 8),
  next: 2,
  failures: [],
  begunUpTo: 5,
  mayHaveEffects: true,
  ...change,
});
const describeItem: Interruption['describe'] = (_, isSuspect) => ({
  code: isSuspect ? 'CAUSE' : 'BESIDE',
  message: '',
});
function crash(suspect: Interruption['suspect'], change?: Partial<EndedRun>) {
  const { failures, ...rest } = toCrashOutcome(createRun(change), { suspect, describe: describeItem });
  return { ...rest, failed: failures.map(({ item, code }) => `${item} ${code}`) };
}

describe('a crash after effects', () => {
  it('fails each item that has begun, keeps the finished ones, and returns the others', () => {
    const failed = ['2 BESIDE', '3 CAUSE', '4 BESIDE'];
    expect(crash(3)).toEqual({ done: [range(0, 2)], failed, unfinished: [range(5, 8)] });
  });

  it('gives the advice for the cause only to an item that is known to be the cause', () => {
    const describe = () => ({ code: 'ITEM_CRASHED', message: '', hint: 'return' });
    const readHint = (begunUpTo: number) =>
      toCrashOutcome(createRun({ begunUpTo }), { suspect: 'any', describe }).failures[0]?.hint;
    expect(readHint(3)).toBe('return');
    expect(readHint(5)).toContain('any of them can be the cause');
  });

  it('keeps an item that has finished behind an interrupted one, and the pieces of that one', () => {
    const gap: ItemFailure = { item: 1, code: 'ITEM_INTERRUPTED', message: '', pieces: 'AA==' };
    const run = createRun({ next: 3, begunUpTo: 3, failures: [gap] });
    expect(toCrashOutcome(run, { suspect: 'any', describe: describeItem })).toEqual({
      done: [range(0, 1), range(2, 3)],
      failures: [{ item: 1, code: 'CAUSE', message: '', pieces: 'AA==' }],
      unfinished: [range(3, 8)],
    });
  });

  it('marks the begun items that do not fit into the commit', () => {
    const { failed, unfinished } = crash('any', { range: range(0, 900), next: 0, begunUpTo: 500 });
    const { failuresPerCommitMax: most } = limits;
    expect(failed.length).toEqual(most);
    expect(unfinished).toEqual([{ ...range(most, 500), begun: 'failed' }, range(500, 900)]);
  });
});

describe('a crash without effects', () => {
  it.each<[Interruption['suspect'], number, string[], number[]]>([
    [3, 5, ['3 CAUSE'], [2, 4]],
    ['any', 5, [], [2, 3, 4, 5]],
    ['any', 3, ['2 CAUSE'], [3]],
    [7, 5, [], [2]],
    [undefined, 5, [], [2]],
  ])('of the item %j, with items up to %i, fails %j and leaves parts from %j', (suspect, begunUpTo, failed, starts) => {
    const outcome = crash(suspect, { mayHaveEffects: false, begunUpTo });
    expect(outcome.failed).toEqual(failed);
    expect(outcome.unfinished.map(({ from }) => from)).toEqual(starts);
  });
});

it('marks the begun items of a stopped run only if they may have had effects', () => {
  expect(toStoppedOutcome(createRun()).unfinished).toEqual([{ ...range(2, 5), begun: 'lost' }, range(5, 8)]);
  expect(toStoppedOutcome(createRun({ mayHaveEffects: false })).unfinished).toEqual([range(2, 8)]);
  expect(isInterrupted(createRun())).toEqual(true);
  expect(isInterrupted(createRun({ begunUpTo: 2 }))).toEqual(false);
});

describe('a part with items that have failed together', () => {
  const check = (to: number, tries: number, retries: number) =>
    checkRetry({ from: 0, to, tries }, { retries, mayHaveEffects: true });

  it('is divided, so that each retry runs alone', () => {
    expect(check(2, 1, 1)?.unfinished).toEqual([range(0, 1), range(1, 2)]);
    expect(check(1, 1, 1)).toBeUndefined();
    expect(check(2, 0, 0)).toBeUndefined();
  });

  it('runs whole if it is a batch, except in its last retry', () => {
    const checkBatch = (tries: number) =>
      checkRetry({ from: 0, to: 2, tries }, { retries: 3, mayHaveEffects: true, isBatched: true })?.unfinished;
    expect([1, 2, 3].map(checkBatch)).toEqual([undefined, undefined, [range(0, 1), range(1, 2)]]);
  });

  it('fails without a run if no retry is left', () => {
    const failures = [0, 1].map((item) => ({ ...createBystanderFailure(item), item }));
    expect(check(2, 1, 0)).toEqual({ done: [], failures, unfinished: [] });
  });
});

describe('the items of an interrupted batch', () => {
  it('all fail with the cause, even without effects', () => {
    const { failed, unfinished } = crash('any', {
      isBatched: true,
      mayHaveEffects: false,
      range: range(0, 900),
      begunUpTo: 502,
    });
    expect(failed).toEqual(Array.from({ length: 500 }, (_, at) => `${at + 2} CAUSE`));
    expect(unfinished).toEqual([range(502, 900)]);
  });

  it('stay together after a stop', () => {
    const failures = [0, 1].map((item) => ({ code: 'ITEM_INTERRUPTED', message: '', item }));
    const { unfinished } = toStoppedOutcome(createRun({ isBatched: true, failures }));
    expect(unfinished).toEqual([{ ...range(0, 5), begun: 'lost' }, range(5, 8)]);
  });
});
