import { createNodeStatistics, createHosts } from '../../testing/node-statistics.js';
import { formatBar } from '../progress.js';
import { formatShares, listMachineLines, listShares } from './share-lines.js';

const two = { nodeStatistics: createNodeStatistics({ 'node-1': 6, m2: 6 }) };
const many = { nodeStatistics: createNodeStatistics({ 'node-1': 20, ...createHosts(16, (number) => 17 - number) }) };
const idle = { nodeStatistics: createNodeStatistics({ 'node-1': 12, m2: 0 }) };

it.each([
  ['two machines', two, ' (this machine 6, m2 6)'],
  ['the three largest of many', many, ' (this machine 20, m1 16, m2 15, 105 on 14 others)'],
  ['an idle host of -S', { ...idle, hosts: { m2: null }, keptItems: 3 }, ' (this machine 12, m2 0, 3 kept)'],
  ['no other idle machine', idle, ''],
  ['nothing without node statistics', {}, ''],
])('the last line shows %s', (_, job, text) => expect(formatShares(job, true)).toBe(text));

it('a reader elsewhere gets no line about this machine', () => {
  const nodeStatistics = createNodeStatistics({ 'node-1': 1, m2: 6 }, { unlisted: { machines: 2, items: 3 } });
  nodeStatistics.machines[1]!.fetchedBytes = 285 * 2 ** 20;
  expect(listMachineLines(nodeStatistics, false)).toEqual([
    'node-1: 1 item',
    'm2: 6 items, 285 MiB fetched',
    '2 others: 3 items',
  ]);
});

it.each([
  [two, {}, /█.*\(this machine 6, m2 6\), 4 running, ETA 12 s$/],
  [many, {}, /105 on 14 others\), ETA 12 s$/],
  [two, { isFetching: true, waiting: 'm2 is fetching your files (85 MiB).' }, /m2 6\)\. m2 is fetching/],
])('the bar shows the shares within 80 columns (%#)', (job, more, text) => {
  const progress = { done: 156, failed: 0, total: 200, final: true, running: 4, etaMs: 12_000, ...more };
  expect(formatBar(progress, listShares(job, true)).slice(0, 77)).toMatch(text);
});
