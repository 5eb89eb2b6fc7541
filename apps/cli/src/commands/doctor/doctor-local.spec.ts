import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterState } from '@das/cluster-home';
import { checkOpenFiles, checkProxy, findLeftovers } from './doctor-local.js';

it.each([
  [checkOpenFiles('Max open files   1024   2048   files'), ['limits']],
  [checkOpenFiles('Max open files   1024   4096   files'), []],
  [checkProxy({ http_proxy: 'http://proxy' }), ['proxy']],
  [checkProxy({ http_proxy: 'http://proxy', NO_PROXY: 'a,127.0.0.1' }), []],
])('checks the limits and the proxy (%#)', (findings, expected) => {
  expect(findings.map(({ what }) => what)).toEqual(expected);
});

it('finds a stale postmaster.pid and the spool of a former node', async () => {
  const home = mkdtempSync(join(tmpdir(), 'das-doctor-'));
  for (const folder of ['postgres/data', 'spool/old', 'spool/new']) mkdirSync(join(home, folder), { recursive: true });
  writeFileSync(join(home, 'postgres/data/postmaster.pid'), `${process.pid}\n`);
  const state = { state: 'ready', nodes: [{ name: 'new' }] } as ClusterState;
  const findings = await findLeftovers(home, state).finally(() => rmSync(home, { recursive: true }));
  expect(findings.map(({ message }) => message)).toEqual([
    expect.stringContaining('names no running Postgres'),
    expect.stringContaining('spool/old has output'),
  ]);
});
