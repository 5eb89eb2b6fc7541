import type { Report } from '@das/contracts';
import { formatReport } from './report.js';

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
