import type { Member, NodeRow } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { viewRows } from './node-views.js';

const node = parseNodeId('one');

function view(row: Partial<NodeRow>, state?: Member['state']) {
  const member = { node, incarnation: 1, address: 'bus', sinceMs: 1, services: ['membership'], labels: {} };
  const seen = { self: node, members: state ? [{ ...member, state }] : [], loads: new Map(), leader: undefined };
  return viewRows(new Map([[node, { name: node, role: 'authority', ...row }]]), seen)[0];
}

it.each([
  ['dead', true, 'left'],
  ['dead', false, 'dead'],
  ['alive', true, 'alive'],
] as const)('a node that gossip calls %s (has reported its departure: %s) is %s', (gossiped, hasLeft, state) => {
  expect(view({ report: { version: '1', hasLeft } }, gossiped)).toMatchObject({ state });
});

it.each([
  ['alive', 'dead', 'alive', ['executor']],
  ['left', 'dead', 'dead', ['telemetry']],
  ['left', 'left', 'left', ['executor', 'telemetry']],
] as const)('a node without gossip whose services are %s and %s is %s', (first, second, state, services) => {
  const instances = [
    { service: 'executor', state: first },
    { service: 'telemetry', state: second },
  ];
  expect(view({ instances })).toMatchObject({ state, services });
});
