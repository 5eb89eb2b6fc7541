// @tier release
import { getJoinHome, readHomeRecord } from '@das/cluster-home';
import { client, serversForTests, testMs } from '../faults/machines/servers.js';
import { until } from '../support/harness.js';
import { ageCredential, bootUntilReady, bootUntilRefused, typeDas } from './absence.js';

const withServers = serversForTests();
const moved = 'node-3';
const other = 'node-1';

it(
  'replaces a server that has a new address as its hint says, and a login and a worker follow',
  () =>
    withServers(async (servers) => {
      const { site } = servers;
      const das = (host: string, args: string[], input?: string) => site.run(host, typeDas(site, host, args, input));
      const readLine = async (host: string, ...args: string[]) =>
        /echo (\S+) \| das \w+ (\S+)/.exec(await das(host, args))!.slice(1) as [string, string];
      const [token, oldUrl] = await readLine(moved, 'token', 'create', 'ada');
      await das(client, ['login', oldUrl], token);
      const [invitation] = await readLine(moved, 'node', 'invite');
      await bootUntilReady(site, client, ['join', oldUrl, invitation, '--name', client]);
      const readKnown = async () => (await readHomeRecord(getJoinHome(site.getHome(client)))).joined?.urls?.join();
      expect(await readKnown()).toContain(`${site.network.address(other)}:`);

      await site.halt(moved);
      const address = await site.changeAddress(moved);
      const hint = await bootUntilRefused(site, moved, ['up']);
      expect(await bootUntilRefused(site, moved, ['up', '--bind', address])).toContain('das node replace');
      const [, replace = '', erase = ''] = /`das (node replace \S+)`.*`(rm -r .*?)`/.exec(hint) ?? [];
      const [forServer, url] = await readLine(other, ...replace.split(' '), '--yes');
      await site.run(moved, ['sh', '-c', erase]);
      await servers.join(moved, url, forServer);
      const isListed = async () =>
        (await servers.ask(other, (rest) => rest.nodes())).some(({ restUrl }) => restUrl?.includes(`${address}:`));
      await until('the new server is listed with its address', isListed, 300_000);
      await servers.waitUntilComplete();

      // The Python and TypeScript clients get their addresses from this command. It keeps the old ones if no node responds within 2 s.
      await until('the login knows the new server, and begins with another one than the old', async () => {
        const { urls } = JSON.parse(await das(client, ['env', '--for-client'])) as { urls: string[] };
        return urls[0] !== oldUrl && urls.join().includes(`${address}:`);
      });

      // The worker has joined at the old address, and renews at another one.
      await until('the worker knows the new server', async () => (await readKnown())?.includes(`${address}:`), 300_000);
      await das(client, ['down']);
      ageCredential(site, client);
      expect((await bootUntilReady(site, client, ['join'])).out()).toContain('renewed the credential');
      await das(client, ['down']);
    }),
  testMs,
);
