import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { identify, identifySelf } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { ClusterClients } from './cluster-clients.js';

it('a restart runs only without another living client, and new clients see it', async () => {
  const home = createTestFolder();
  const own = new ClusterClients(home, await identifySelf());
  const other = new ClusterClients(home, (await identify(process.ppid))!);
  const exited = new ClusterClients(home, { pid: process.pid, started: '1' });
  const seen: boolean[] = [];
  const restart = async () => void seen.push(await other.hasOther('restart'));
  for (const clients of [own, other, exited]) clients.enter('client');
  await own.runAlone(restart);
  expect(seen).toEqual([]);
  other.leave('client');
  await own.runAlone(restart);
  expect(seen).toEqual([true]);
  own.leave('client');
  expect(readdirSync(join(home, 'clients'))).toEqual([]);
});

it('a restart that cannot announce itself does not run', async () => {
  const restart = jest.fn();
  await new ClusterClients(join(createTestFolder(), 'missing'), await identifySelf()).runAlone(restart);
  expect(restart).not.toHaveBeenCalled();
});
