import type { RunningDetail } from '@das/contracts';
import { formatRunningItems } from './running-items.js';

const createItem = (item: number, node: string, ms: number): RunningDetail =>
  ({ job: 'j', step: 'map', item, part: 'map:7-9', node, ms }) as RunningDetail;

it('marks the younger of two attempts of an item as its second attempt', () => {
  const items = [createItem(7, 'node-1', 12_000), createItem(8, 'node-1', 3_000), createItem(7, 'node-2', 2_000)];
  const lines = formatRunningItems('j', { items, more: false, silent: [] }).split('\n');
  expect(lines.filter((line) => line.includes('second attempt'))).toEqual([expect.stringMatching(/^8 .*node-2/)]);
});
