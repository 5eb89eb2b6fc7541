import { formatPartId, limits, runningAttemptsMax } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { type AttemptFilter, type NodeAttempts, selectAttempts } from './running-attempts.js';

const job = parseJobId('j-1');
/** The item of each attempt has run for as many milliseconds as its number. */
const hear = (node: string, ageMs: number, items: readonly number[], more: object = {}): NodeAttempts => ({
  node: parseNodeId(node),
  ageMs,
  attempts: items.map((item) => ({
    ...{ job, generation: 1, part: formatPartId('map', item, item + 1, 0), attempt: 1, slot: 0 },
    ...{ phase: 'running' as const, items: 0, runningMs: item, itemMs: item, ...more },
  })),
});

describe('selectAttempts', () => {
  const known = [hear('a', 0, [1, 2]), hear('b', 0, [3], { job: 'j-2' }), hear('c', 0, [4], { phase: 'committing' })];

  it.each<[AttemptFilter, number[]]>([
    [{}, [1, 2, 3]],
    [{ job }, [1, 2]],
    [{ node: parseNodeId('b') }, [3]],
    [{ nodes: [parseNodeId('a')] }, [1, 2]],
    [{ item: 2 }, [2]],
    [{ part: formatPartId('map', 1, 2, 0) }, [1]],
    [{ perJob: 1 }, [2, 3]],
  ])('applies the filter %j, and ignores silent nodes', (filter, items) => {
    const { nodes } = selectAttempts([...known, hear('silent', 6_000, [5])], filter);
    expect(nodes.flatMap(({ attempts }) => attempts.map(({ itemMs }) => itemMs))).toEqual(items);
  });

  it('summarizes the attempts of each node if they are too many for a timeline', () => {
    const many = [hear('a', 100, [8, 7, 6, 5, 4, 3, 2, 1]), hear('b', 0, [9]), hear('c', 0, [])];
    expect(selectAttempts(many, { loadsAbove: 9 }).loads).toBeUndefined();
    expect(selectAttempts(many, { loadsAbove: 8 })).toMatchObject({
      omitted: 8,
      loads: [
        { node: 'a', attempts: 8, runningMs: [102, 104, 106, 108] },
        { node: 'b', attempts: 1, runningMs: [9] },
      ],
    });
  });

  it('keeps the oldest of 64,000 attempts, which fit in one message', () => {
    const listItems = (node: number) => Array.from({ length: 64 }, (_, slot) => slot * 1_000 + node);
    const all = Array.from({ length: 1_000 }, (_, node) => hear(`node-${node}`, 0, listItems(node)));
    const selected = selectAttempts(all, {});
    expect(selected.omitted).toBe(64_000 - runningAttemptsMax);
    expect(selected.nodes[0]?.attempts.map(({ itemMs }) => itemMs)).toEqual([62_000, 63_000]);
    expect(JSON.stringify(selected).length).toBeLessThan(limits.payloadBytesMax / 2);
  });
});
