import type { Report, RunningItem } from '@das/contracts';
import { type JobId, parseNodeId } from '@das/kernel';
import { type SlotAttempt, createTimeline } from '@das/store-core';
import { createReport } from './report.js';
import { addRunning } from './running-spans.js';

const startedAt = 1_000_000;

/** An attempt that ran items. Times are in ms since the submission. */
function ran(node: string, slot: number, from: number, to: number, more: Partial<SlotAttempt> = {}): SlotAttempt {
  const base = { node: parseNodeId(node), slot, from: startedAt + from, to: startedAt + to, item: from, items: 10 };
  return { ...base, out: 'done', kind: 'map', attempt: 1, phases: [0, 0, 0, to - from], ...more };
}
const lost = { out: 'lost' as const, phases: [] };

const createJobReport = (wallMs: number, attempts: readonly SlotAttempt[]): Report =>
  createReport(createTimeline({ now: startedAt + 2 * wallMs, startedAt, endedAt: startedAt + wallMs }, attempts));

const toShares = ({ shares }: Report): Record<string, number> =>
  Object.fromEntries(shares.filter(({ ms }) => ms > 0).map(({ kind, ms }) => [kind, ms]));
const toTexts = ({ notes }: Report): string[] => notes.map(({ text }) => text);

describe('the report of a job', () => {
  it('assigns each moment of each slot to exactly one kind of use', () => {
    const first = ran('node-1', 0, 100, 400, { phases: [5, 50, 20, 200] });
    const second = ran('node-1', 0, 500, 800, { phases: [5, 0, 40, 260] });
    const report = createJobReport(1_000, [first, second]);
    expect(toShares(report)).toEqual({ code: 460, start: 50, fetch: 60, commit: 30, idle: 400 });
    expect(report).toMatchObject({ slots: 1, wallMs: 1_000, slotMs: 1_000, speedUp: 0.46 });
  });

  it('counts a commit only until the slot runs the next attempt', () => {
    const first = ran('node-1', 0, 0, 500, { phases: [0, 0, 0, 200] });
    expect(toShares(createJobReport(600, [first, ran('node-1', 0, 250, 600)]))).toEqual({ code: 550, commit: 50 });
  });

  it.each([
    [
      'a lost node that returns',
      [ran('node-1', 0, 0, 300, lost), ran('node-1', 0, 700, 1_000)],
      { nodeLost: 700, code: 300 },
    ],
    ['a lost node that does not return', [ran('node-1', 0, 0, 300, lost)], { nodeLost: 1_000 }],
    [
      'an attempt that was not needed',
      [ran('node-1', 0, 0, 300, { out: 'spare', phases: [] }), ran('node-1', 0, 300, 1_000)],
      { duplicate: 300, code: 700 },
    ],
  ])('has shares that add up to slots × wall time: %s', (_, attempts, shares) => {
    const report = createJobReport(1_000, attempts);
    expect(toShares(report)).toEqual(shares);
    expect(report.shares.reduce((sum, { ms }) => sum + ms, 0)).toBeCloseTo(report.slotMs);
  });
});

describe('the notes of a report', () => {
  const even = [0, 1].map((slot) => ran('node-1', slot, 0, 1_000));

  it('are empty for a job without problems', () => expect(toTexts(createJobReport(1_000, even))).toEqual([]));

  it('count an item once if it got several speculative attempts', () => {
    const spare = { item: 0, out: 'spare' as const, phases: [] };
    const seconds = [10_000, 20_000].map((from) => ran('node-2', 0, from, from + 5_000, spare));
    expect(toTexts(createJobReport(30_000, [ran('node-1', 0, 0, 30_000), ...seconds]))[0]).toMatch(/^1 slow item got/);
    const late = [ran('node-1', 0, 0, 30_000, spare), seconds[0]!, ran('node-2', 0, 20_000, 30_000, { item: 0 })];
    expect(toTexts(createJobReport(30_000, late))[0]).toMatch(/^1 slow item got.*first: 1\.$/);
  });

  it('count the speculative attempts, whose time is part of the shares', () => {
    const spare = { item: 0, out: 'spare' as const, phases: [] };
    const won = createJobReport(12_000, [
      ran('node-1', 0, 0, 12_000, spare),
      ran('node-2', 0, 10_000, 12_000, { item: 0 }),
    ]);
    expect(toTexts(won)).toContain('1 slow item got a speculative attempt. Speculative attempts that ended first: 1.');
    expect(toShares(won)).toEqual({ code: 2_000, duplicate: 12_000, idle: 10_000 });
    const first = ran('node-1', 0, 0, 12_000);
    expect(toTexts(createJobReport(12_000, [first, ran('node-2', 0, 10_000, 12_000, spare)])).join()).toMatch(
      /first: 0. --set speculative-attempts=off/,
    );
    const returned = [ran('node-1', 0, 0, 100, spare), ran('node-2', 0, 100, 900, { item: 0 })];
    expect(toTexts(createJobReport(900, returned)).join()).not.toMatch(/speculative attempt/);
  });

  it('name a node that was unavailable, and what happened to its parts', () => {
    const report = createJobReport(5_000, [ran('node-2', 0, 0, 1_000, lost), ran('node-2', 0, 4_000, 5_000)]);
    expect(toTexts(report)).toContain('node-2 was unavailable for 3.0 s; its part ran again. No result was lost.');
    expect(report.notes[0]).toMatchObject({ from: startedAt + 1_000, to: startedAt + 4_000 });
  });

  it('count the parts of each loss of a node once', () => {
    const losses = [ran('node-2', 0, 0, 1_000, lost), ran('node-2', 0, 2_000, 3_000, lost)];
    const [first, second] = toTexts(createJobReport(5_000, [...losses, ran('node-2', 0, 4_000, 5_000)]));
    expect({ first, second }).toEqual({
      first: 'node-2 was unavailable for 1.0 s; its part ran again. No result was lost.',
      second: 'node-2 was unavailable for 1.0 s; its part ran again. No result was lost.',
    });
  });

  it('name the items that take much longer than the median', () => {
    const parts = [1, 1, 1, 2, 2, 1, 1].map((factor, i) =>
      ran('node-1', i, 0, 10_000, { item: 10 * i, phases: [0, 0, 0, 5_000 * factor] }),
    );
    expect(toTexts(createJobReport(10_000, parts))[0]).toMatch(
      /^Items 31 to 50 take 2\.0 times as long as the median\./,
    );
  });

  it('begin with the item that has been running much longer than the others', () => {
    const timeline = createTimeline({ now: startedAt + 240_000, startedAt }, [
      ran('node-1', 0, 0, 1_000, lost),
      ran('node-2', 0, 0, 3_000),
    ]);
    const oldest = { step: 'map', item: 7, part: 'map:7-8', node: 'node-2', ms: 230_000 } as RunningItem;
    const describeFirst = (change: Partial<RunningItem>) =>
      toTexts(createReport({ ...timeline, oldest: { ...oldest, ...change } }))[0];
    expect(describeFirst({})).toBe(
      'node-2 has been running item 8 for 3 min 50 s; a typical item takes at most 0.3 s.',
    );
    expect(describeFirst({ ms: 11_000 })).toMatch(/^node-1 was unavailable/);
  });

  it('give no advice for items or nodes that cost less than 5 % of the wall time', () => {
    const parts = [100, 100, 300, 100].map((ms, item) =>
      ran(item === 2 ? 'node-2' : 'node-1', item, 0, ms, { item, items: 1 }),
    );
    expect(toTexts(createReport(createTimeline({ now: startedAt + 240_000, startedAt }, parts)))).toEqual([]);
  });

  it('name the item that cost the most time, and do not blame its node', () => {
    const parts = [100, 300, 300, 100, 100, 100, 100, 9_000].map((ms, item) =>
      ran(item < 4 ? 'node-1' : 'node-2', item, 0, ms, { item, items: 1 }),
    );
    expect(toTexts(createJobReport(9_000, parts))).toEqual([
      'Item 8 takes 90.0 times as long as the median. The job ends sooner if such items are first in the input.',
      expect.stringMatching(/^The last items ran alone/),
    ]);
  });

  it('name a node that is slower than the others, but not after one part', () => {
    const fast = ran('node-1', 0, 0, 6_000, { items: 60 });
    const slow = [0, 2_000, 4_000].map((from) => ran('node-2', 0, from, from + 2_000));
    expect(toTexts(createJobReport(6_000, [fast, ...slow]))).toContainEqual(
      expect.stringMatching(/^node-2 works at 0\.5 times the pace of the other nodes\./),
    );
    expect(toTexts(createJobReport(6_000, [fast, ran('node-2', 0, 0, 6_000, { items: 1 })])).join()).not.toMatch(
      'pace',
    );
  });

  it('give no advice for a short job', () => {
    const parts = [ran('node-1', 0, 0, 100, { phases: [0, 90, 0, 10] }), ran('node-2', 0, 0, 200, { items: 1 })];
    expect(toTexts(createJobReport(200, parts))).toEqual([]);
  });

  it('do not name a node that only ran a long step, or still runs an attempt', () => {
    const step = ran('node-2', 0, 1_000, 5_000, { kind: 'gather', out: 'step', items: 1 });
    const ended = [...even, ran('node-2', 0, 0, 1_000), step];
    const timeline = createTimeline({ now: startedAt + 10_000, startedAt }, ended);
    const attempt = { job: 'j-1', part: 'map:0-1', attempt: 1, phase: 'running', slot: 0, runningMs: 5_000 };
    const heartbeat = { node: 'node-2', attempts: [attempt], ageMs: 0 } as never;
    for (const nodes of [[], [heartbeat]]) {
      const known = { nodes, omitted: 0 };
      const report = createReport(addRunning(timeline, 'j-1' as JobId, known));
      expect(toTexts(report).filter((text) => text.includes('pace'))).toEqual([]);
      expect(report.nodes.map(({ itemMs }) => itemMs)).toEqual([100, 100]);
    }
  });

  it('state how long the last items ran alone', () => {
    const report = createJobReport(6_000, [ran('node-1', 0, 0, 5_000), ran('node-1', 1, 0, 6_000)]);
    expect(toTexts(report)[0]).toMatch(/^The last items ran alone for 1\.0 s\./);
  });

  it('do not blame the last items for slots that another job has taken, or for a long step', () => {
    const shared = Array.from({ length: 90 }, (_, i) =>
      i < 4 ? ran('node-1', i, 0, 1_000, { item: 10 * i }) : ran('node-1', 0, 1_000 * (i - 3), 1_000 * (i - 2)),
    );
    expect(toTexts(createJobReport(87_000, shared))).toEqual([]);
    const gather = ran('node-1', 0, 1_000, 9_000, { kind: 'gather', out: 'step' });
    expect(toTexts(createJobReport(9_000, [...even, gather]))).toEqual([]);
  });

  it('state the share of the time that started workers', () => {
    const starting = ran('node-1', 0, 0, 10_000, { phases: [0, 3_000, 0, 7_000] });
    expect(toTexts(createJobReport(10_000, [starting]))[0]).toMatch(/^Starting workers took 30 % of the time\./);
  });
});
