import { type ProcessNode, listDescendants, sumMemory } from './process-table.js';

it('measures and lists the longest chain of processes that a node can permit', async () => {
  let root: ProcessNode = { pid: 0, state: 'sleeping', residentBytes: 1, children: [] };
  for (let count = 1; count < 32_768; count += 1) root = { ...root, children: [root] };
  expect(sumMemory(root)).toBe(32_768);
  expect((await listDescendants(root)).map(({ depth }) => depth)).toEqual([...Array(60).keys()]);
});
