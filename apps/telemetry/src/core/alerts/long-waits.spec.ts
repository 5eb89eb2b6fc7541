import { type RunningDetail, type Waiting, waitingJobsMax } from '@das/contracts';
import { type JobId, toEpochMs } from '@das/kernel';
import { GroupWatch, WaitingReasons } from './long-waits.js';

type Reason = Omit<Waiting, 'text'>;

const first = 'j-0' as JobId;
const toJobs = (all: Reason[]) => all.map((one, no) => ({ job: `j-${no}` as JobId, waiting: { ...one, text: '' } }));
function record(...all: Reason[]): WaitingReasons {
  const reasons = new WaitingReasons();
  reasons.record(toJobs(all), 0);
  return reasons;
}

describe('a wait is requested', () => {
  it.each<[Reason, boolean, boolean]>([
    [{ code: 'rate' }, true, true],
    [{ code: 'retry' }, false, true],
    [{ code: 'quota' }, true, true],
    [{ code: 'quota', isFull: true }, false, true],
    [{ code: 'quota', isFull: true }, true, false],
    [{ code: 'placement' }, false, false],
  ])('for %j, with a long item %s: %s', (reason, hasLongItem, expected) =>
    expect(record(reason).isRequested(first, hasLongItem)).toBe(expected),
  );

  it('without a reason only behind a full list of requested waits', () => {
    const full = Array<Reason>(waitingJobsMax).fill({ code: 'quota' });
    const late = 'j-late' as JobId;
    expect(record(...full).isRequested(late, false)).toBe(true);
    expect(record(...full.slice(1)).isRequested(late, false)).toBe(false);
    expect(record(...full.with(0, { code: 'placement' })).isRequested(late, false)).toBe(false);
  });
});

describe('items block the slots', () => {
  const starved = { code: 'slots', used: 0 } as const;
  const toItems = (...ages: number[]) =>
    ages.map((ms, item) => ({ job: first, step: 'map', item, node: 'a', ms }) as RunningDetail);

  it('only if all of them are old, and another job has had no slot for as long', () => {
    expect(record(starved).findBlockingItems(toItems(10, 10), 10, 10)).toHaveLength(1);
    expect(record(starved).findBlockingItems(toItems(10, 9), 10, 10)).toEqual([]);
    expect(record(starved).findBlockingItems(toItems(10), 10, 9)).toEqual([]);
    expect(record(starved).findBlockingItems([], 10, 10)).toEqual([]);
    expect(record({ code: 'slots', used: 2 }).findBlockingItems(toItems(10), 10, 10)).toEqual([]);
  });

  it('from the first announcement on, and the alert names only some of them', () => {
    const reasons = record(starved);
    reasons.record(toJobs([starved]), 5);
    const [problem] = reasons.findBlockingItems(toItems(...Array<number>(7).fill(10)), 10, 10);
    expect(problem?.text).toContain('item 5 of job j-0 on a, and 2 more');
  });
});

it('a group that another node has reported keeps its alert', () => {
  const busy = [{ owner: 'ann', group: 'mail', job: first }];
  const watch = new GroupWatch();
  expect(watch.update(busy, new Set([first]), 10, toEpochMs(0))).toHaveLength(1);
  expect(watch.update(busy, new Set(), 10, toEpochMs(9))).toEqual([]);
  expect(watch.update(busy, new Set(), 10, toEpochMs(10))).toHaveLength(1);
});
