import { type NodeAttempt, formatPartId } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { type SlotAttempt, createTimeline } from '@das/store';
import { type RecentAttempts, addRunning, findSpansEvent } from './running-spans.js';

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
    expect([spans.start[1], spans.ms[1], spans.item[1], spans.items[1]]).toEqual([500, 500, 7, 2]);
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
    const [one, other] = [recentAt(11_000, [done(10_900)]), recentAt(12_000, [done(10_900)])];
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
