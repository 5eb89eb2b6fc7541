import { parseNodeId } from '@das/kernel';
import type { SlotAttempt } from './slot-attempts.js';
import { createTimeline } from './timeline.js';

const node = parseNodeId('node-1');
const ran = (slot: number, from: number, to: number, more: Partial<SlotAttempt> = {}): SlotAttempt => ({
  node,
  slot,
  from,
  to,
  item: from,
  items: 1,
  out: 'done',
  kind: 'map',
  attempt: 1,
  phases: [0, 0, 0, to - from],
  ...more,
});
const lost = { out: 'lost' as const, phases: [] };

describe('a timeline', () => {
  it('places a lost attempt on a free slot of its node if its slot is not known, and omits queued attempts', () => {
    const known = [ran(0, 0, 500), ran(1, 0, 900), ran(0, 3_000, 4_000)];
    const unknown = [0, 1, 2].map(() => ran(-1, 1_000, 2_500, lost));
    const { spans, counts, away } = createTimeline({ now: 4_000, startedAt: 0 }, [...known, ...unknown]);
    expect(spans.out.flatMap((out, i) => (out === 'lost' ? [spans.lane[i]] : []))).toEqual([0, 1]);
    expect(counts).toMatchObject({ done: 3, lost: 2 });
    expect(away).toEqual([{ node, from: 2_500, to: 3_000 }]);
  });

  it('gives a queued attempt the slot that became free first, starting at the end of the previous attempt', () => {
    const known = [ran(0, 0, 900), ran(1, 0, 600)];
    const { spans } = createTimeline({ now: 2_000, startedAt: 0 }, [...known, ran(-1, 500, 2_000, lost)]);
    expect(spans.lane.at(-1)).toBe(1);
    expect(spans.start.at(-1)).toBe(600);
    expect(spans.ms.at(-1)).toBe(1_400);
  });

  it('contains the lost attempts of a node that has completed nothing, and the time for which this node was unavailable', () => {
    const other = parseNodeId('node-2');
    const unknown = [0, 1].map(() => ran(-1, 100, 2_500, { ...lost, node: other }));
    const { slots, away, use } = createTimeline({ now: 4_000, startedAt: 0 }, [ran(0, 0, 4_000), ...unknown]);
    expect(slots).toEqual([
      [node, 0],
      [other, 0],
      [other, 1],
    ]);
    expect(away).toEqual([{ node: other, from: 2_500 }]);
    expect(use.map(({ nodeLost }) => nodeLost)).toEqual([0, 3_900, 3_900]);
  });
});
