import { formatPartId, limits, readTimeline, type NodeAttempt, type ReplyOf, type RequestOf } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { createBinnedTimeline, createTimeline, divideTime, planLanes, type SlotAttempt } from '@das/store-core';
import { type RecentAttempts, addRunning, findSpansEvent } from './running-spans.js';
import { TimelinesService } from './timelines.service.js';

const job = parseJobId('j');
const node = parseNodeId('node-1');
const done = (to: number): SlotAttempt => ({
  node,
  slot: 0,
  from: to - 900,
  to,
  item: to,
  items: 5,
  out: 'done',
  kind: 'map',
  attempt: 1,
  phases: [0, 0, 0, 900],
});

function timelineAt(now: number, attempts: readonly SlotAttempt[], running: Partial<NodeAttempt> = {}) {
  const attempt = { job, generation: 1, part: formatPartId('map', 7, 9, 0), attempt: 1, items: 0, runningMs: 400 };
  const attempts_ = [{ ...attempt, phase: 'running' as const, slot: 1, ...running }];
  const nodes = [{ node, attempts: attempts_, ageMs: 100 }];
  return addRunning(createTimeline({ now, startedAt: 0 }, attempts), job, { nodes, omitted: 0 });
}

describe('running attempts', () => {
  it('are added to a timeline with the slot and duration of the latest heartbeat', () => {
    const { slots, spans, counts } = timelineAt(1_000, [done(1_000)]);
    expect(slots[spans.lane[1]!]).toEqual([node, 1]);
    expect(spans.start[1]).toBe(500);
    expect(spans.ms[1]).toBe(500);
    expect(spans.item[1]).toBe(7);
    expect(spans.items[1]).toBe(2);
    expect(counts).toMatchObject({ done: 1, running: 1 });
  });

  it('show that their node is available again', () => {
    const timeline = timelineAt(1_000, [{ ...done(300), out: 'lost' }]);
    expect(timeline.away).toEqual([{ node, from: 300, to: 500 }]);
  });

  it('are omitted while they are queued, and if they belong to another job', () => {
    expect(timelineAt(1_000, [], { slot: undefined, phase: 'queued' }).counts.running).toBe(0);
    expect(timelineAt(1_000, [], { job: parseJobId('other') }).counts.running).toBe(0);
  });
});

describe('the event for a web page', () => {
  const recentAt = (now: number, ...timeline: [readonly SlotAttempt[], Partial<NodeAttempt>?]): RecentAttempts => ({
    since: now - 3_000,
    event: timelineAt(now, ...timeline),
  });
  const before = recentAt(10_000, []);

  it('makes the page request the timeline if it is the first event, or if earlier ones were skipped', () => {
    expect(findSpansEvent(before)).toEqual({ again: true });
    expect(findSpansEvent(recentAt(14_000, []), before)).toEqual({ again: true });
  });

  it('contains the attempts that ended recently, even if an earlier event contained them', () => {
    const one = recentAt(11_000, [done(10_900)]);
    const other = recentAt(12_000, [done(10_900)]);
    expect(findSpansEvent(one, before)).toMatchObject({ spans: { out: ['done', 'running'], item: [10_900, 7] } });
    expect(findSpansEvent(other, one)).toBe(other.event);
  });

  it('is omitted if the same attempts run as before', () => {
    expect(findSpansEvent(before, before)).toBeUndefined();
    expect(findSpansEvent(recentAt(11_000, []), before)).toBeUndefined();
    const next = recentAt(11_000, [], { part: formatPartId('map', 9, 11, 0) });
    expect(findSpansEvent(next, before)).toBe(next.event);
  });
});

const times = { startedAt: 0, now: 9_999 };
const names = Array.from({ length: 1_000 }, (_, i) => parseNodeId(`node-${i}`));
const sums = { start: 0, fetch: 0, again: 0, failed: 0, step: 0, attempts: 64, items: 64 };

/** Returns the timelines of a job on 64,000 slots. On each node, half of the slots have run an attempt for 2 s. */
function createTimelines(read: (request: RequestOf<typeof readTimeline>) => ReplyOf<typeof readTimeline>) {
  const loads = names.map((node) => ({ node, attempts: 32, runningMs: [2_000, 2_000] }));
  const request = async (operation: unknown, body: never) => ({
    body: operation === readTimeline ? read(body) : { changes: [] },
  });
  return new TimelinesService(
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
    const ms = 64 * 4_000;
    const code = 64 * (i === 700 ? 4_000 : 3_000);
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
  expect(timeline.slots.length).toBe(1_000);
  expect(timeline.widths?.[5]).toBe(64);
  expect(timeline.counts.running).toBe(32_000);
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
  expect(widths?.length).toBe(1_000);
  expect(widths?.[0]).toBe(32);
  expect(bins?.busy[0]?.[0]).toBe(0);
  expect(bins?.busy[0]?.[90]).toBe(100);
});
