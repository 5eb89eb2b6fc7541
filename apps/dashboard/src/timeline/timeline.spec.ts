import type { Spans, Timeline } from '@das/contracts';
import { toAttempts, toTone } from './attempts.js';
import { createAxis, findTicks, foldPx, panView, toTime, toX, zoomView } from './axis.js';
import { addRange, measureRate, replaceByBins, shareAttempts, shareBins } from './columns.js';
import { describeAttempt, describeTimeline, describeWork } from './describe.js';
import { findIdle, mergeSpans, prepareTimeline } from './merge-spans.js';
import { paintAttempts, paintShares, toPixel } from './pixels.js';
import { groupByNode, groupNodes, placeRows } from './rows.js';
import { findAgain, findAttempt, moveSelection, readDetails } from './selection.js';
import { addLatest, chooseEnd, widen } from './use-timeline.js';

type Short = readonly [lane: number, start: number, ms: number, out?: Spans['out'][number], item?: number];

/** Creates attempts with ten items each. */
function spansOf(list: readonly Short[]): Spans {
  const column = <T>(read: (short: Short) => T): T[] => list.map(read);
  return {
    lane: column(([lane]) => lane),
    start: column(([, start]) => start),
    ms: column(([, , ms]) => ms),
    item: column(([, start, , , item = start]) => item),
    items: column(() => 10),
    out: column(([, , , out = 'done']) => out),
    kind: column(() => 'map' as const),
    attempt: column(() => 1),
    phases: column(([, , ms]) => [0, 0, 0, ms]),
  };
}
const counts: Timeline['counts'] = { done: 3, step: 0, again: 0, failed: 1, lost: 0, spare: 0, running: 1 };
const timelineOf = (list: readonly Short[], changes: Partial<Timeline> = {}): Timeline =>
  ({
    now: 2_000,
    startedAt: 1_000,
    slots: [0, 1].map((slot) => ['node-1', slot]),
    away: [],
    marks: [],
    spans: spansOf(list),
    itemMs: 10,
    counts,
    ...changes,
  }) as Timeline;
const slotsOf = (nodes: number, each: number): Timeline['slots'] =>
  Array.from({ length: nodes * each }, (_, i) => [`node-${Math.floor(i / each) + 1}` as never, i % each]);

describe('axis', () => {
  it('folds a period without work that is longer than a fifth of the visible time', () => {
    const idle = [
      { from: 100, to: 900 },
      { from: 950, to: 960 },
    ];
    const axis = createAxis({ from: 0, to: 1_000 }, idle, 50, 50 + 200 + foldPx);
    expect(axis.folds).toEqual([{ from: 100, to: 900, left: 150, right: 150 + foldPx }]);
    expect([0, 50, 100, 900, 1_000].map((time) => toX(axis, time))).toEqual([50, 100, 150, 176, 276]);
    for (const time of [0, 30, 500, 930]) expect(toTime(axis, toX(axis, time))).toBeCloseTo(time);
    expect(createAxis({ from: 200, to: 800 }, idle, 0, 100).folds).toEqual([]);
  });

  it('zooms around the pointer, until the complete job is visible again', () => {
    const whole = { from: 0, to: 1_000 };
    const axis = createAxis(whole, [], 0, 100);
    const view = zoomView(axis, 0.5, 20, whole);
    expect(view).toEqual({ from: 100, to: 600 });
    const zoomed = createAxis(view!, [], 0, 100);
    expect(toTime(zoomed, 20)).toBe(200);
    expect(zoomView(zoomed, 2, 20, whole)).toBeUndefined();
    expect(panView(zoomed, 10, whole)).toEqual({ from: 150, to: 650 });
    expect(panView(zoomed, -500, whole)).toEqual({ from: 0, to: 500 });
  });

  it('labels round times at a readable distance', () => {
    const texts = (to: number) => findTicks(createAxis({ from: 0, to }, [], 0, 400), 80).map(({ text }) => text);
    expect(texts(1_000)).toEqual(['0.0 s', '0.2 s', '0.4 s', '0.6 s', '0.8 s', '1.0 s']);
    expect(texts(75_000)).toEqual(['0 s', '15 s', '30 s', '45 s', '1:00', '1:15']);
    expect(texts(8_000_000)).toEqual(['0:00', '30:00', '1:00:00', '1:30:00', '2:00:00']);
  });

  it('keeps its length while the expected end changes only a little', () => {
    const end = chooseEnd(0, 10, 100);
    expect(chooseEnd(end, 20, 98)).toEqual(end);
    expect(chooseEnd(end, 20, 105)).toEqual(end);
    expect(chooseEnd(end, 20, 60) < end).toBe(true);
    expect(chooseEnd(end, 20, 200) > end).toBe(true);
    expect(chooseEnd(end, 90, undefined)).toBe(90);
  });
});

describe('rows', () => {
  it('shows each slot, grouped by node', () => {
    const placed = placeRows(slotsOf(2, 2), new Set(), 10);
    expect(placed.rows.map(({ node, slot, top }) => [node, slot, top])).toEqual([
      ['node-1', 0, 10],
      ['node-1', 1, 30],
      ['node-2', 0, 57],
      ['node-2', 1, 77],
    ]);
    expect(groupByNode(placed)[1]).toEqual({ node: 'node-2', top: 57, bottom: 96 });
  });

  it('shows one row for each node if there are more than 64 slots, but all slots of an open node', () => {
    const { rows, rowOfLane } = placeRows(slotsOf(20, 4), new Set(['node-2']), 0);
    expect(rows.length).toBe(23);
    expect(rows[0]?.lanes).toEqual([0, 1, 2, 3]);
    expect(rows[1]?.slot).toBe(0);
    expect(rowOfLane[8]).toBe(5);
  });

  it('shows one row for each group of nodes if there are more than 64 nodes', () => {
    const { rows, rowOfLane, bottom } = placeRows(slotsOf(1_000, 1), new Set(), 0, true);
    expect(rows.length).toBe(32);
    expect(rows[1]?.node).toBe('node-33 +31');
    expect(rows.at(-1)?.node).toBe('node-993 +7');
    expect(rowOfLane[999]).toBe(31);
    expect(bottom).toBeLessThan(600);
    expect(groupNodes(slotsOf(64, 2)).map(({ nodes }) => nodes.length)).toEqual(Array(64).fill(1));
  });
});

describe('colours', () => {
  it('shows the time per item compared with the median of the job', () => {
    expect([0.5, 1, 2, 9].map(toTone)).toEqual([0, 1, 2, 3]);
    expect([
      ...toAttempts(
        timelineOf([
          [0, 0, 50],
          [0, 60, 100],
          [0, 200, 300],
        ]),
      ).tone,
    ]).toEqual([0, 1, 3]);
    expect(toPixel('#0c5c66')).toBe(0xff665c0c);
  });

  it('draws each attempt with a gap, and at least one pixel wide', () => {
    const rows = placeRows(slotsOf(1, 1), new Set(), 0);
    const axis = createAxis({ from: 0, to: 100 }, [], 0, 20);
    const data = new Uint32Array(20 * 20);
    const attempts = toAttempts(
      timelineOf([
        [0, 0, 50],
        [0, 60, 1],
        [0, 80, 20, 'failed'],
      ]),
    );
    paintAttempts({ width: 20, height: 20, data }, { axis, rows, top: 0, ratio: 1 }, attempts, [7, 8, 9]);
    const line = (y: number): string => data.slice(20 * y, 20 * y + 20).join('');
    expect(line(0)).toBe('07777777770070000000');
    expect(line(18)).toEqual(line(0));
    expect(line(19)).toEqual('0'.repeat(20));
  });

  it('draws the busy share of a node as the height', () => {
    const rows = placeRows(slotsOf(1, 65), new Set(), 0);
    const data = new Uint32Array(2 * 24);
    const frame = { axis: createAxis({ from: 0, to: 1 }, [], 0, 2), rows, top: 0, ratio: 1 };
    const shares = { busy: Float32Array.of(0.5, 0), tone: Uint8Array.of(1, 0) };
    paintShares({ width: 2, height: 24, data }, frame, rows.rows[0]!, shares, [7, 8]);
    expect(data.filter((pixel) => pixel === 8).length).toBe(12);
    expect(data.filter((pixel) => pixel === 7).length).toBe(0);
  });
});

describe('columns', () => {
  const axis = createAxis({ from: 0, to: 100 }, [], 0, 10);

  it('adds a share of the value for an attempt that covers a part of a column', () => {
    const columns = new Float32Array(3);
    addRange(columns, 0.5, 2, 4);
    addRange(columns, 2.25, 2.5, 4);
    expect([...columns]).toEqual([2, 4, 1]);
  });

  it('spreads the items of an attempt over its complete duration', () => {
    const rates = measureRate(
      axis,
      toAttempts(
        timelineOf([
          [0, 0, 50],
          [1, 0, 100],
          [0, 50, 50, 'lost'],
        ]),
      ),
      2,
    );
    expect([...rates]).toEqual([300, 100]);
  });

  it('counts the items of an attempt in which one item has failed', () => {
    expect([...measureRate(axis, toAttempts(timelineOf([[0, 0, 50, 'failed']])), 2)]).toEqual([200, 0]);
  });

  it('reads large jobs from bins, and later attempts from the list', () => {
    const bins = { from: 1_000, stepMs: 50, busy: [[100], [50]], pace: [[100], [200]] };
    const rates = Float32Array.of(1, 2);
    replaceByBins(rates, axis, bins, 1_000, 10);
    expect([...rates]).toEqual([125, 2]);
    const row = { node: 'a', slot: undefined, lanes: [0, 1], top: 0, height: 9 };
    const { busy, tone } = shareBins(axis, row, bins, 1_000, 2);
    expect([...busy, ...tone]).toEqual([0.75, 0, 1, 1]);
  });

  it('measures how busy the slots of a node were', () => {
    const rows = {
      rows: [{ node: 'a', slot: undefined, lanes: [0, 1], top: 0, height: 9 }],
      rowOfLane: [0, 0],
      bottom: 9,
    };
    const [shares] = shareAttempts(
      axis,
      rows,
      toAttempts(
        timelineOf([
          [0, 0, 100],
          [1, 50, 50],
        ]),
      ),
      () => true,
      2,
    );
    expect([...shares!.busy]).toEqual([0.5, 1]);
  });
});

describe('data', () => {
  it('adds the attempts of an event once, and replaces running attempts', () => {
    const before = timelineOf([
      [0, 0, 100],
      [1, 0, 150, 'running', 5],
    ]);
    const slots = [['node-0', 0], ...before.slots] as Timeline['slots'];
    const event = {
      now: 3_000,
      slots,
      spans: spansOf([
        [1, 0, 100],
        [2, 0, 200, 'done', 5],
        [0, 300, 10, 'running'],
      ]),
    };
    const { spans, slots: merged, now, counts: counted } = mergeSpans(before, event);
    expect({ mergedLength: merged.length, now, lane: spans.lane, ms: spans.ms }).toEqual({
      mergedLength: 3,
      now: 3_000,
      lane: [1, 2, 0],
      ms: [100, 200, 10],
    });
    expect(counted).toEqual({ ...counts, done: counts.done + 1, running: 1 });
    // A response from the cache of the node, which lacks these attempts.
    expect(addLatest(before, event).spans).toEqual(spans);
    expect(addLatest({ ...before, endedAt: 3_000 }, event).spans).toEqual(before.spans);
  });

  it('shows a node as unavailable from the loss of an attempt until its next attempt', () => {
    const before = timelineOf([[0, 0, 100]]);
    const slots = [['node-1', 0]] as Timeline['slots'];
    const lost = mergeSpans(before, { now: 2_000, slots, spans: spansOf([[0, 100, 200, 'lost']]) });
    expect(lost.away).toEqual([{ node: 'node-1', from: 1_300 }]);
    const back = mergeSpans(lost, { now: 3_000, slots, spans: spansOf([[0, 900, 10, 'running']]) });
    expect(back.away).toEqual([{ node: 'node-1', from: 1_300, to: 1_900 }]);
  });

  it('finds the periods without work', () => {
    const busy = [
      [10, 50],
      [20, 30],
      [60, 70],
    ].map(([from = 0, to = 0]) => ({ from, to }));
    expect(findIdle(busy, 100).map(({ from, to }) => [from, to])).toEqual([
      [0, 10],
      [50, 60],
      [70, 100],
    ]);
  });

  it('adds a margin to the visible period, so that small movements lead to the same request', () => {
    expect(widen({ from: 5_000, to: 6_000 })).toEqual({ from: 4_608, to: 6_144 });
    expect(widen({ from: 5_050, to: 6_050 })).toEqual({ from: 4_608, to: 6_144 });
  });
});

describe('selection', () => {
  const data = prepareTimeline(
    timelineOf([
      [0, 0, 100],
      [0, 100, 1, 'failed'],
      [0, 101, 100],
      [1, 50, 500],
    ]),
  );
  const rows = placeRows(data.timeline.slots, new Set(), 0);

  it('finds the attempt at the pointer, and prefers exceptions', () => {
    expect([50, 104, 150, 900].map((time) => findAttempt(data.attempts, [0], time, 5))).toEqual([0, 2, 3, -1]);
  });

  it('moves in time with the horizontal arrows, and between slots with the vertical ones', () => {
    const move = (from: number, key: string): number => moveSelection(data.attempts, rows, from, key);
    expect(move(0, 'ArrowRight')).toBe(2);
    expect(move(3, 'ArrowLeft')).toBe(2);
    expect(move(0, 'ArrowDown')).toBe(1);
    expect(move(0, 'ArrowUp')).toBe(0);
  });

  it('finds the selected attempt again after its end', () => {
    const details = readDetails(data, 3)!;
    const later = prepareTimeline(timelineOf([[0, 103, 300, 'done', 101]]));
    expect(findAgain(data, details)).toBe(3);
    expect(findAgain(later, details)).toBe(0);
  });
});

describe('texts', () => {
  it('describes the timeline and an attempt in words', () => {
    const { timeline, ...data } = prepareTimeline(
      timelineOf([[0, 100, 1_200]], { away: [{ node: 'node-1' as never, from: 1_100 }] }),
    );
    expect(describeTimeline(timeline, { wallMs: 2_000, state: 'running' } as never)).toBe(
      '5 attempts on 2 slots of 1 node in 2.0 s so far: 1 running, 1 failed. node-1 was unavailable for a time.',
    );
    const details = { ...readDetails({ timeline, ...data }, 0)!, phases: [9, 0, 5, 1_100] };
    expect([describeWork(details), ...describeAttempt(details)]).toEqual([
      'Items 101 to 110',
      '1.2 s, done',
      'node-1, slot 1',
      'fetch 5 ms, run 1.1 s, commit 95 ms',
    ]);
  });
});
