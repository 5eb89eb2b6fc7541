import type { Report, RunningDetail } from '@das/contracts';
import { formatReport, formatRunningItems } from './job-details.js';

it.each([
  [0.01234, '0.0123 ms'],
  [751.2, '751 ms'],
  [999.7, '1.0 s'],
  [1_580, '1.6 s'],
  [130_000, '2 min 10 s'],
])('prints %p ms per item as %s', (itemMs, text) => {
  const nodes = [{ name: 'node-1', slots: 1, attempts: 1, items: 1, itemMs }];
  const report = { slots: 1, wallMs: 1, slotMs: 1, speedUp: 1, shares: [], nodes, notes: [] };
  expect(
    formatReport(report as unknown as Report)
      .split('  ')
      .at(-1),
  ).toBe(text);
});

const createItem = (item: number, node: string, ms: number): RunningDetail =>
  ({ job: 'j', step: 'map', item, part: 'map:7-9', node, ms }) as RunningDetail;

it('marks the younger of two attempts of an item as its speculative attempt', () => {
  const items = [createItem(7, 'node-1', 12_000), createItem(8, 'node-1', 3_000), createItem(7, 'node-2', 2_000)];
  const lines = formatRunningItems({ items, more: false, silent: [] }).split('\n');
  expect(lines.filter((line) => line.includes('speculative attempt'))).toEqual([expect.stringMatching(/^8 .*node-2/)]);
});
