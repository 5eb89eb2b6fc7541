import { type ReplyOf, type RequestOf, limits, readTimeline } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { type SlotAttempt, createBinnedTimeline, createTimeline, divideTime, planLanes } from '@das/store';
import { Timelines } from './timelines.js';

const times = { startedAt: 0, now: 9_999 };
const names = Array.from({ length: 1_000 }, (_, i) => parseNodeId(`node-${i}`));
const sums = { start: 0, fetch: 0, again: 0, failed: 0, step: 0, attempts: 64, items: 64 };

/** Returns the timelines of a job on 64,000 slots. On each node, half of the slots have run an attempt for 2 s. */
function createTimelines(read: (request: RequestOf<typeof readTimeline>) => ReplyOf<typeof readTimeline>) {
  const loads = names.map((node) => ({ node, attempts: 32, runningMs: [2_000, 2_000] }));
  const request = async (operation: unknown, body: never) => ({
    body: operation === readTimeline ? read(body) : { changes: [] },
  });
  return new Timelines(
    { monotonic: () => 0, callAfter: () => undefined } as never,
    { request, subscribe: async () => undefined } as never,
    { resolve: async (id: string) => parseJobId(id) } as never,
    { readOrOmit: async () => ({ nodes: [], omitted: 32_000, loads }) } as never,
  );
}

it('sums up the ended and the running attempts of each node, and reports the slowest nodes', async () => {
  const { lanes, ...options } = planLanes(
    names.flatMap((node) => Array.from({ length: 64 }, (_, slot) => ({ node, slot }))),
    undefined,
  );
  // All slots were busy for the first 4 s. One node was slower than the others.
  const cells = names.map((node, i) => {
    const [ms, code] = [64 * 4_000, 64 * (i === 700 ? 4_000 : 3_000)];
    return { ...sums, node, slot: 0, bin: 39, ms, shownMs: ms, code, itemsCode: code };
  });
  const lost = names.slice(0, 100).map((node): SlotAttempt => {
    return {
      node,
      slot: 0,
      from: 5_000,
      to: 6_000,
      item: 0,
      items: 1,
      out: 'lost',
      kind: 'map',
      attempt: 1,
      phases: [],
    };
  });
  const stored = createBinnedTimeline(times, divideTime(times, 0, times.now, lanes), cells, lost, [], options);
  const timelines = createTimelines(() => stored);
  const timeline = await timelines.read('j-1');
  expect([0, 39, 40, 90].map((bin) => timeline.bins?.busy[5]?.[bin])).toEqual([100, 100, 0, 50]);
  expect([timeline.slots.length, timeline.widths?.[5], timeline.counts.running]).toEqual([1_000, 64, 32_000]);
  expect(JSON.stringify(stored).length).toBeLessThan(limits.pageBytesMax);
  const report = await timelines.readReport('j-1');
  expect(report).toMatchObject({ slots: 64_000, moreNodes: 990, nodes: { 0: { name: 'node-700', slots: 64 } } });
  expect(report.shares[0]).toEqual({ kind: 'code', ms: 64_000 * 3_000 + 64_000 + 32_000 * 2_000 });
  expect(report.notes.map(({ text }) => text)).toEqual([expect.stringMatching(/^100 nodes were unavailable/)]);
});

it('has one lane per node before the first attempt has ended', async () => {
  const timelines = createTimelines(({ runningNodes }) => {
    const { lanes, ...options } = planLanes([], runningNodes);
    const range = divideTime(times, 0, times.now, lanes);
    return options.wide ? createBinnedTimeline(times, range, [], [], [], options) : createTimeline(times, []);
  });
  const { widths, bins } = await timelines.read('j-1');
  expect([widths?.length, widths?.[0], bins?.busy[0]?.[0], bins?.busy[0]?.[90]]).toEqual([1_000, 32, 0, 100]);
});
