import { parseNodeId } from '@das/kernel';
import { type Cell, createBinnedTimeline, divideTime, findBin, findBinStart, findInside } from './bins.js';
import type { SlotAttempt } from './slot-attempts.js';

const node = parseNodeId('node-1');
const range = { from: 1_000, stepMs: 100, count: 5, outerStepMs: 1_000 };
const times = { now: 9_000, startedAt: 0, endedAt: 3_000 };

/** Returns the sums over `attempts` attempts, each with one item and `ms` milliseconds of user code. */
const sum = (slot: number, bin: number, ms: number, attempts = 1): Cell => {
  const all = ms * attempts;
  const counts = { attempts, items: attempts, again: 0, failed: 0, step: 0 };
  return { node, slot, bin, ms: all, shownMs: all, code: all, itemsCode: all, start: 0, fetch: 0, ...counts };
};
const ran = (slot: number, from: number, to: number, more: Partial<SlotAttempt> = {}): SlotAttempt => ({
  ...{
    node,
    slot,
    from,
    to,
    item: from,
    items: 1,
    out: 'done',
    kind: 'map',
    attempt: 1,
    phases: [0, 5, 10, to - from - 15],
  },
  ...more,
});

describe('the bins of a timeline', () => {
  it.each([
    ['before the period', 0, 999, -1, 0],
    ['long before the period', -2, -1, -2, -1_000],
    ['in the period', 0, 1_250, 2, 1_200],
    ['after the period, if it started earlier', 1_400, 1_700, 5, 1_500],
    ['after the period', 1_600, 1_700, 6, 1_500],
    ['long after the period', 1_600, 2_600, 7, 2_500],
  ])('contain an attempt that ended %s', (_, from, to, bin, start) => {
    expect(findBin(range, { from, to })).toBe(bin);
    expect(findBinStart(range, bin)).toBe(start);
  });

  it('show a long attempt in all bins in which it ran, and compare the time per item with the median', () => {
    const cells = [sum(0, 3, 240), sum(1, 0, 20, 5), sum(1, 5, 20)];
    const { bins, itemMs, counts } = createBinnedTimeline(times, range, cells, [], [], { max: 10 });
    expect(itemMs).toBe(20);
    expect(bins?.busy).toEqual([
      [0, 40, 100, 100, 0],
      [100, 0, 0, 0, 20],
    ]);
    expect(bins?.pace[0]).toEqual([0, 1_200, 1_200, 1_200, 0]);
    expect(counts.done).toBe(7);
  });

  it('of the period include the bin of the attempts that still ran at its end', () => {
    const cells = [-1, 0, 5, 6].map((bin) => sum(0, bin, 10));
    expect(findInside(cells, range).map(({ bin }) => bin)).toEqual([0, 5]);
  });

  it('are accompanied only by the repeated attempts that did not succeed', () => {
    const repeated = [ran(0, 1_100, 1_200), ran(0, 1_200, 1_230, { out: 'spare', phases: [] })];
    expect(createBinnedTimeline(times, range, [sum(0, 0, 50)], repeated, [], { max: 10 }).spans.out).toEqual(['spare']);
  });

  it('have the normal pace if items take no measurable time, and no median without items', () => {
    const create = (cell: Cell) =>
      createBinnedTimeline({ now: 9_000, startedAt: 0 }, range, [cell], [], [], { max: 10 });
    expect(create({ ...sum(0, 1, 50), itemsCode: 0 }).bins?.pace).toEqual([[0, 100, 0, 0, 0]]);
    expect(create({ ...sum(0, 1, 50), items: 0 })).toMatchObject({ itemMs: 0, bins: { busy: [[0, 50, 0, 0, 0]] } });
  });

  it('are longer for a job with many slots, and divide the time of a running job until now', () => {
    expect(divideTime(times, 0, 5_999, 1)).toEqual({ from: 0, stepMs: 10, count: 600, outerStepMs: 15 });
    expect(divideTime({ now: 9_000, startedAt: 0 }, 0, 5_999, 1_000)).toMatchObject({ stepMs: 60, outerStepMs: 90 });
  });

  it('are omitted if the timeline lists all attempts of the period; the use of the slots also contains repeated attempts', () => {
    const lost = ran(0, 1_100, 1_200, { out: 'lost', phases: [] });
    const spare = ran(0, 1_200, 1_230, { out: 'spare', phases: [] });
    const step = ran(0, 1_300, 1_400, { kind: 'reduce', out: 'step' });
    const repeated = [lost, spare, ran(0, 1_230, 1_300), step];
    const options = { max: 2, isComplete: true };
    const timeline = createBinnedTimeline(times, range, [sum(0, -1, 2_900)], repeated, [], options);
    expect(timeline.bins).toBeUndefined();
    expect(timeline.spans.out).toEqual(['done', 'step']);
    expect(timeline.counts).toMatchObject({ done: 2, lost: 1, spare: 1, step: 1 });
    // The sums for a slot end at the duration of the job.
    expect(timeline.use).toMatchObject([{ code: 3_000, nodeLost: 0, duplicate: 0, attempts: 3, items: 2 }]);
  });
});
