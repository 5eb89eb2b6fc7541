import { parseNodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { FakeClock, flushPromises } from '@das/testing';
import { TelemetryView } from '../core/view.js';
import { FormerNodesService } from './former-nodes.service.js';

const rows = [
  { name: 'killed', instances: [{ service: 'executor', state: 'dead' }] },
  { name: 'replaced', instances: [{ service: 'executor', state: 'left' }] },
  { name: 'silent', report: {} },
  { name: 'stopped', report: { hasLeft: true } },
];
const all = [...rows.map(({ name }) => name), 'removed'];

/** Returns the nodes that still count as unavailable after the checks. */
async function check(role: string | undefined, request: () => Promise<unknown>): Promise<string[]> {
  const clock = new FakeClock();
  const view = new TelemetryView(parseNodeId('node-1'));
  for (const name of all) view.activity.restoreUnavailable({ node: parseNodeId(name), since: clock.now(), text: '' });
  const service = new FormerNodesService(clock, { role, request } as unknown as ServiceBus, view);
  service.onApplicationBootstrap();
  clock.advance(10_000);
  await flushPromises();
  service.onApplicationShutdown();
  return view.activity.listUnavailable().map(({ node }) => node);
}

const listRows = () => Promise.resolve({ body: { nodes: rows } });

it('misses only the nodes that are listed, and have not left', async () => {
  expect(await check('authority', listRows)).toEqual(['killed', 'silent']);
});

it('misses all nodes if no store replies, or if the cluster has no list', async () => {
  expect(await check('authority', () => Promise.reject(new Error('no reply')))).toEqual(all);
  expect(await check(undefined, listRows)).toEqual(all);
});
