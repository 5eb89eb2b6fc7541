// @tier release
import { X509Certificate } from 'node:crypto';
import { needs } from '@das/testing/run';
import { Site, root } from '../faults/network/site.js';
import { needsCluster } from '../support/harness.js';
import type { Command } from '../support/two-machines.js';
import {
  bootUntilReady,
  bootUntilRefused,
  lifetimes,
  readCredential,
  typeDas,
  waitForExpiry,
  waitUntilBack,
} from './absence.js';

needs('root', 'tun', 'iproute', 'mount');
needsCluster();

const testMs = 900_000;
const worker = 'worker';
const control = 'control';
const removed = 'removed';
const laptop = 'laptop';
const hostName = 'first.lab.test';

let site: Site;
let first: Command;
let port = '';

const das = (host: string, args: string[], input?: string) => site.run(host, typeDas(site, host, args, input));
const getUrl = (): string => `https://${site.network.address(root)}:${port}`;

async function stopFirst(): Promise<void> {
  first.child.kill('SIGTERM');
  await first.ended;
}

beforeAll(async () => {
  site = await Site.of([root, worker, control, removed, laptop], {});
  await site.nameHost(root, hostName);
  first = await bootUntilReady(site, root, ['up', '--bind', hostName], lifetimes.short);
  for (const host of [removed, control, worker]) {
    const invited = await das(root, ['node', 'invite', '--role', host === control ? 'control' : 'worker']);
    const [, invitation = '', url = ''] = /echo (\S+) \| das join (\S+)/.exec(invited) ?? [];
    const bind = host === control ? ['--bind', site.network.address(host)] : [];
    await bootUntilReady(site, host, ['join', url, invitation, '--name', host, ...bind]);
    if (host !== worker) await site.halt(host);
    port = new URL(url).port;
  }
  const [, token, url = ''] = /echo (\S+) \| das login (\S+)/.exec(await das(root, ['token', 'create', 'ada'])) ?? [];
  await das(laptop, ['login', url], token);
  await das(root, ['node', 'remove', removed]);
}, testMs);

afterAll(async () => {
  for (const host of [worker, control]) await site.halt(host);
  await site.remove();
}, testMs);

// The steps are one story, because each start of a cluster takes long.
it(
  'takes back every listed machine after an absence, and at a new address',
  async () => {
    // The whole cluster is off for longer than its credentials live. The worker keeps running.
    await stopFirst();
    await waitForExpiry(site, [worker, control, removed]);
    first = await bootUntilReady(site, root, ['up'], lifetimes.usual);
    await waitUntilBack(site, worker);
    expect(await bootUntilRefused(site, removed, ['join'])).toContain('was removed from the cluster');

    // A control node returns late, at another address.
    const address = await site.changeAddress(control);
    expect(await bootUntilRefused(site, control, ['join'])).toContain('das join --bind ADDR');
    await bootUntilReady(site, control, ['join', '--bind', address]);
    expect(new X509Certificate(readCredential(site, control).tls!.certificate).checkIP(address)).toBe(address);
    await waitUntilBack(site, control);
    await das(control, ['down']);

    // A running worker gets a new address, and then the first machine, whose name follows.
    await site.changeAddress(worker);
    await waitUntilBack(site, worker);
    await site.changeAddress(root);
    await waitUntilBack(site, root);
    await waitUntilBack(site, worker);
    expect(await das(laptop, ['status'])).toContain('ada at https://');
    for (const url of [`https://${hostName}:${port}`, getUrl()])
      expect(await das(laptop, ['login', url])).toContain('logged in as ada');

    // Without a name, the errors lead to the new address. A worker follows while it runs.
    await stopFirst();
    await site.network.changeAddress(root);
    first = await bootUntilReady(site, root, ['up', '--bind', site.network.address(root)]);
    expect(await das(worker, ['join', getUrl()])).toContain('restarts');
    expect(await bootUntilRefused(site, control, ['join'])).toContain('das join NEW_URL');
    await bootUntilReady(site, control, ['join', getUrl()]);
    await das(control, ['down']);
    await waitUntilBack(site, worker);
    await das(laptop, ['login', getUrl()]);
    expect(await das(laptop, ['status'])).toContain(`ada at ${getUrl()}`);
    expect(await bootUntilRefused(site, removed, ['join', getUrl()])).toContain('was removed from the cluster');

    // New secrets end every membership.
    await stopFirst();
    await das(root, ['cluster', 'rotate-keys', 'all', '--yes']);
    first = await bootUntilReady(site, root, ['up']);
    for (const host of [control, removed])
      expect(await bootUntilRefused(site, host, ['join', getUrl()])).toContain('needs a new invitation');
  },
  testMs,
);
