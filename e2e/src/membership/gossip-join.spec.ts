// @tier release
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { MembersView } from '@das/contracts';
import { getJoinHome } from '@das/supervisor';
import { needs } from '@das/testing/run';
import { needsCluster, until } from '../support/harness.js';
import type { Namespace } from '../support/namespace.js';
import { TwoMachines } from '../support/two-machines.js';

const machines = new TwoMachines();
const { first, second, firstAddress, secondAddress } = machines;
needs('root', 'iproute');
needsCluster();

beforeAll(() => machines.make());
afterAll(() => machines.remove());

/** Returns the members that the node on a machine reports, in the form `{ name: [state, ip] }`. */
async function readMembers(space: Namespace): Promise<Record<string, [string, string]>> {
  const command = machines.on(space, ['nodes', '--wide', '--json']);
  await command.ended;
  const { members } = JSON.parse(command.out()) as MembersView;
  return Object.fromEntries(members.map(({ node, state, address }) => [node, [state, address.split(':')[0] ?? '']]));
}

async function readKeyring(space: Namespace): Promise<unknown> {
  const home = join(machines.folder, space.name);
  const gossip = join(space === second ? getJoinHome(home) : home, 'gossip');
  const file = (await readdir(gossip)).find((name) => name.endsWith('.keyring')) ?? '';
  return JSON.parse(await readFile(join(gossip, file), 'utf8')) as unknown;
}

it('a machine that joins uses encrypted gossip, and is alive again after its network connection was interrupted', async () => {
  const up = machines.on(first, ['up', '--nodes', '1', '--bind', firstAddress]);
  await up.printed(/ready/);
  const line = await machines
    .on(first, ['node', 'invite', '--role', 'control'])
    .printed(/echo (\S+) \| .*das join (\S+) -/);
  // The second machine joins without --bind. So its REST API listens only on the loopback interface, but its gossip uses the address from
  // which the machine reaches the cluster.
  const joined = machines.on(second, ['join', line[2]!, line[1]!, '--name', 'far']);
  await joined.printed(/ready/);
  machines.env = { DAS_TOKEN_FILE: join(machines.folder, first.name, 'token') };

  const whole = { 'node-1': ['alive', firstAddress], far: ['alive', secondAddress] };
  for (const space of [first, second]) {
    const members = await until(`${space.name} reports both nodes as alive`, async () => {
      const now = await readMembers(space);
      return now['far']?.[0] === 'alive' && now['node-1']?.[0] === 'alive' ? now : undefined;
    });
    expect(members).toEqual(whole);
  }
  expect(await readKeyring(second)).toEqual(await readKeyring(first));

  first.run('ip', 'link', 'set', 'eth0', 'down');
  await until('the far machine is dead', async () => (await readMembers(first))['far']?.[0] === 'dead');
  first.run('ip', 'link', 'set', 'eth0', 'up');
  await until('the far machine is alive again', async () => (await readMembers(first))['far']?.[0] === 'alive');
  await until(
    'node-1 is alive for the far machine',
    async () => (await readMembers(second))['node-1']?.[0] === 'alive',
  );
});
