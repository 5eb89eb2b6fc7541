import type { NodeId } from '@das/kernel';
import { limits } from '../values/limits.js';
import type { NodeQuery } from './filter.js';
import { type ListedNode, selectNodes } from './selection.js';

const create = (name: string, change: Partial<ListedNode> = {}): ListedNode => ({
  ...{ name: name as NodeId, state: 'alive', role: 'worker', version: '1', slots: 64 },
  ...change,
});
const nodes = [
  create('gpu-1', { labels: { gpu: 'a100', zone: 'west' } }),
  create('gpu-2', { labels: { gpu: 'h100' }, state: 'dead' }),
  create('head', { role: 'control', version: '2', drained: true }),
  create('cpu-1', { warning: 'no workers' }),
  create('cpu-2', { state: 'left' }),
];

it.each<[NodeQuery, string]>([
  [{}, 'cpu-1 cpu-2 gpu-1 gpu-2 head'],
  [{ sort: 'problems' }, 'cpu-1 gpu-2 head gpu-1 cpu-2'],
  [{ problems: true }, 'cpu-1 gpu-2'],
  [{ state: 'dead' }, 'gpu-2'],
  [{ state: 'drained' }, 'head'],
  [{ role: 'control' }, 'head'],
  [{ release: '2' }, 'head'],
  [{ label: 'gpu' }, 'gpu-1 gpu-2'],
  [{ label: 'gpu,zone=west' }, 'gpu-1'],
  [{ label: 'constructor' }, ''],
  [{ name: 'gpu' }, ''],
  [{ name: 'HEAD' }, 'head'],
  [{ name: '*p*-1' }, 'cpu-1 gpu-1'],
  [{ name: 'hea*ead' }, ''],
  [{ name: 'gpu*', state: 'alive' }, 'gpu-1'],
])('selects %j', (query, names) => {
  expect(
    selectNodes(nodes, query)
      .nodes.map(({ name }) => name)
      .join(' '),
  ).toBe(names);
});

it('summarizes all matching nodes, also if it lists only one', () => {
  const { nodes: listed, summary } = selectNodes(nodes, { role: 'worker', limit: 1 });
  expect(listed).toHaveLength(1);
  expect(summary).toMatchObject({
    nodes: 4,
    available: 2,
    problems: 2,
    slots: 128,
    roles: [{ value: 'worker', nodes: 4 }],
  });
  expect(summary.states.map(({ value, nodes }) => `${value} ${nodes}`)).toEqual(['alive 2', 'dead 1', 'left 1']);
});

it('divides the largest cluster into pages that fit into a message, and omits no node', () => {
  const all = Array.from({ length: limits.nodesMax }, (_, i) =>
    create(`node-${i}`, { labels: { rack: `${i}` }, ...(i % 2 === 0 && { warning: 'x'.repeat(1_000) }) }),
  );
  const pages = [selectNodes(all, { sort: 'problems' })];
  for (let after = pages[0]?.next; after !== undefined; after = pages.at(-1)?.next)
    pages.push(selectNodes(all, { sort: 'problems', after }));
  expect(Math.max(...pages.map((page) => JSON.stringify(page).length))).toBeLessThan(limits.pageBytesMax);
  const listed = pages.flatMap((page) => page.nodes);
  expect(listed.length).toEqual(all.length);
  expect(new Set(listed).size).toEqual(all.length);
  expect(pages[0]?.summary.labels.at(-1)).toEqual({ value: '…', nodes: all.length - 15 });
  expect(selectNodes(all, { isStream: true }).nodes).toHaveLength(all.length);
});
