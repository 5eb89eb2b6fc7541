// @tier release
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { readHomeRecord } from '@das/cluster-home';
import { needs } from '@das/testing/run';
import { Site, root } from '../faults/network/site.js';
import { needsCluster, patientDetectors, until } from '../support/harness.js';
import { bootUntilReady, typeDas } from './absence.js';

needs('root', 'tun', 'iproute', 'mount');
needsCluster();

type HomeRecord = Awaited<ReturnType<typeof readHomeRecord>>;

const testMs = 600_000;
const worker = 'worker';
const twin = 'twin';
const [hostName = ''] = hostname().split('.');

let site: Site;
const das = (host: string, ...args: string[]) => site.run(host, typeDas(site, host, args));
const setAddress = (change: 'add' | 'del', address: string) =>
  site.run(root, ['ip', 'address', change, `${address}/32`, 'dev', 'lo']);

beforeAll(async () => {
  site = await Site.of([root, worker, twin], patientDetectors);
}, testMs);
afterAll(async () => {
  for (const host of [root, worker, twin]) await site.halt(host);
  await site.remove();
}, testMs);

it(
  'a machine joins under its host name, and runs local jobs again after its removal',
  async () => {
    await site.run(root, typeDas(site, root, ['up', '--detach', '--bind', site.network.address(root)]));
    const invited = await das(root, 'node', 'invite', '--uses', '2');
    const [, invitation = '', url = ''] = /echo (\S+) \| das join (\S+)/.exec(invited) ?? [];
    const first = await bootUntilReady(site, worker, ['join', url, invitation]);
    expect(await das(root, 'exec', '--sandbox', '--node', hostName, '--', 'echo', 'here')).toContain('here');
    await expect(das(root, 'run', '--node', 'other', 'echo', ':::', 'a')).rejects.toThrow(/name=other.*--node/s);

    // All hosts of a site have the same host name.
    const second = await bootUntilReady(site, twin, ['join', url, invitation]);
    expect(second.out()).toContain(`already has a node ${hostName}, so this one joins as ${hostName}-`);
    await site.halt(twin);

    await das(root, 'node', 'remove', hostName);
    await first.ended;
    expect(await das(worker, 'run', 'echo', ':::', 'local')).toMatch(/^local$/m);
    for (const host of [worker, root]) await das(host, 'down');
  },
  testMs,
);

it(
  'a laptop runs jobs without the address of --bind, and serves other machines when it returns',
  async () => {
    const address = '10.99.0.1';
    const started = `${site.getHome(root)}-started`;
    const gate = `${site.getHome(root)}-gate`;
    const isServing = async (): Promise<boolean> => {
      const { natsPort, restPorts } = JSON.parse(
        readFileSync(join(site.getHome(root), 'home.json'), 'utf8'),
      ) as HomeRecord;
      const listening = await site.run(root, ['ss', '-Hltn']);
      return [natsPort, restPorts['node-1']].every((port) => listening.includes(`${address}:${port}`));
    };
    await setAddress('add', address);
    await das(root, 'up', '--detach', '--bind', address);

    // The address disappears during an item, which must not begin again.
    const item = `echo {} >> ${started}; until [ -e ${gate} ]; do sleep 0.1; done; echo done`;
    const running = das(root, 'run', item, ':::', 'a');
    await until('the item runs', async () => existsSync(started));
    await setAddress('del', address);
    writeFileSync(gate, '');
    expect(await running).toMatch(/^done$/m);
    expect(readFileSync(started, 'utf8')).toBe('a\n');
    expect(await das(root, 'run', '--sandbox', 'echo', ':::', 'b')).toMatch(/^b$/m);
    await setAddress('add', address);
    await until('the cluster listens on its address', isServing);

    await das(root, 'down');
    await setAddress('del', address);
    expect(await das(root, 'run', 'echo', ':::', 'c')).toMatch(/warning: the last start used --bind.*^c$/ms);
    await das(root, 'down');
    expect(await das(root, 'up', '--detach')).toContain('warning: the last start used --bind');
    await setAddress('add', address);
    await until('the cluster listens on its address', isServing);
    await das(root, 'down');
  },
  testMs,
);
