// @tier release
import { needs } from '@das/testing/run';
import { Site, root } from '../faults/network/site.js';
import { Gate, allowGates, waitForHeldParts } from '../support/gate.js';
import { lines, needsCluster, until, waitForEnd } from '../support/harness.js';
import { getRejection } from '../support/rest.js';
import { Installation, versions } from './next-version.js';

needs('tun', 'iproute', 'nftables');
needsCluster();

const early = 'node-2';
const late = 'node-3';
const hosts = [root, early, late];
const items = { input: { range: [0, 6] }, itemsPerPart: 1 };
const installations = new Map(hosts.map((host) => [host, new Installation(host === early ? 'next' : 'current')]));
let site: Site;

beforeAll(async () => {
  site = await Site.of(hosts, allowGates);
  for (const [host, installation] of installations) site.installations.set(host, installation);
  await site.up();
  await Promise.all([site.join(early), site.join(late)]);
});
afterAll(() => site?.remove());

/** Runs a job, and checks that exactly these nodes get its parts. */
async function expectToRunOn(nodes: readonly string[], options: object = {}): Promise<void> {
  using gate = new Gate();
  const { id } = await site.rest.submit({ ...gate.createJob(), ...items, ...options });
  for (const node of nodes) await waitForHeldParts(site.rest, id, node);
  gate.open();
  await waitForEnd(site.rest, id);
  expect(await site.rest.results(id)).toBe(lines(6, (item) => item * 2));
  const parts = JSON.stringify(await site.rest.parts(id));
  expect(hosts.filter((host) => parts.includes(host))).toEqual(nodes);
}

const getRefusal = async (options: object): Promise<string> =>
  (await getRejection(site.rest.submit({ ...new Gate().createJob(), ...items, ...options }))).message;

it('an old first machine runs jobs on a new worker, and refuses a new option', async () => {
  await expectToRunOn(hosts);
  expect(await getRefusal({ colour: 'red' })).toContain('colour');
});

it('a new first machine runs jobs on an old worker, but none with a new option', async () => {
  installations.get(root)!.install('next');
  await site.das('cluster', 'restart');
  const expected = [versions.next, versions.next, versions.current].join();
  await until('all nodes have reported', async () => {
    const nodes = (await site.rest.nodes()).filter(({ limits }) => limits !== undefined);
    return nodes.map(({ version }) => version).join() === expected;
  });
  await expectToRunOn(hosts);
  await expectToRunOn([root, early], { colour: 'red' });
  expect(await getRefusal({ colour: 'red', placement: { name: [late] } })).toContain(
    `the option colour is too new for ${late} (${versions.current})`,
  );
});

it('a worker gets a job with a new option as soon as it is upgraded', async () => {
  using gate = new Gate();
  const { id } = await site.rest.submit({ ...gate.createJob(), ...items, colour: 'red' });
  installations.get(late)!.install('next');
  await site.dasOn(late, 'cluster', 'restart');
  await waitForHeldParts(site.rest, id, late);
  gate.open();
  expect(await waitForEnd(site.rest, id)).toMatchObject({ state: 'succeeded' });
});
