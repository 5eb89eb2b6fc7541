import { type ProcessNode, measureMemory } from './process-table.js';

it('measures the longest chain of processes that a node can permit', () => {
  let root: ProcessNode = { pid: 0, residentBytes: 1, children: [] };
  for (let count = 1; count < 32_768; count += 1) root = { ...root, children: [root] };
  expect(measureMemory({ pid: 0 } as never, new Map([[0, root]]))).toBe(32_768);
});
