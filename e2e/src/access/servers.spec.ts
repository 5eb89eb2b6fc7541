// @tier release
// @isolated Its tests and hooks need a longer timeout.
import { existsSync } from 'node:fs';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { limits } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { readJobId } from '../support/command-line.js';
import { Site } from '../faults/network/site.js';
import { dasProgram, needsCluster, until, writeFiles } from '../support/harness.js';
import { findProcesses } from '../support/processes.js';
import type { Command } from '../support/two-machines.js';

needsCluster();
needs('root', 'tun', 'iproute', 'patroni');

const slowMs = 600_000;
jest.setTimeout(slowMs);

let site: Site;
const folder = createTestFolder();
const supervisors = new Map<string, Command>();
const homes = new Map<string, string>();

const start = (host: string, ...args: string[]) => site.start(host, [process.execPath, dasProgram, ...args]);
const das = (host: string, ...args: string[]) => site.run(host, [process.execPath, dasProgram, ...args]);
const findJoins = (text: string): string[][] =>
  [...text.matchAll(/echo (\S+) \| das (join https:.*)/g)].map(([, invitation = '', words = '']) =>
    words.split(' ').with(2, invitation),
  );
const readHome = (host: string, path: string): Promise<string> => readFile(join(homes.get(host)!, path), 'utf8');
const waitFor = (what: string, look: () => Promise<boolean>) => until(what, look, slowMs / 2);

/** Runs `das up` or `das join` until the test stops it. Resolves with its output when it is ready. */
async function serve(host: string, ...args: string[]): Promise<string> {
  const command = start(host, ...args);
  supervisors.set(host, command);
  await waitFor(`${host} is ready`, async () => command.child.exitCode !== null || /ready; press/.test(command.out()));
  homes.set(host, (await command.printed(/logs +(\S+)\/log\n[^]*ready; press/))[1]!);
  return command.out();
}

async function stop(host: string): Promise<string> {
  await das(host, 'down');
  expect(await supervisors.get(host)!.ended).toBe(0);
  return supervisors.get(host)!.out();
}

/** Changes the role of an invitation in the database, as every node with a store can. */
async function forgeServerInvitation(id: string): Promise<void> {
  const url = (await readHome('m1', 'servers/database-url')).trim();
  await site.run('m1', ['psql', '-Xc', `update tokens set node_role = 'authority' where id = '${id}'`, url]);
}

const waitForSurvival = (host: string) =>
  waitFor('the cluster survives a loss', async () =>
    /loss of one machine: yes/.test(await das(host, 'status').catch(String)),
  );

/** Returns the keys that the NATS server of a machine has stored as revoked. */
async function listRevoked(host: string): Promise<string[]> {
  const names = (await readdir(join(homes.get(host)!, 'nats/accounts'))).filter((name) => name.endsWith('.jwt'));
  const accounts = await Promise.all(names.map((name) => readHome(host, `nats/accounts/${name}`)));
  const claims = accounts.map((jwt) => Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString() || '{}');
  return claims.flatMap((text) => Object.keys(JSON.parse(text).nats?.revocations ?? {}));
}

// The tests continue each other, because it takes a minute to form a cluster.
describe('a cluster with jobs, files and a joined node', () => {
  const content = randomBytes(limits.pageBytesMax + 1_000);
  const runWithVariable = (host: string, ...options: string[]) =>
    das(host, 'run', '--sandbox', '--command', 'echo $WORD', '--range', '0:1', '--env', 'WORD=secret', ...options);
  let job: string;

  beforeAll(async () => {
    await writeFiles(folder, { 'in/a.bin': content });
    site = await Site.of(['m1', 'm2', 'm3', 'other', 'spare'], { DAS_GOSSIP_TIMINGS: '{"suspicionMult":25}' });
    await serve('m1', 'up', '--bind', site.network.address('m1'));
    const [control = []] = findJoins(await das('m1', 'node', 'invite', '--role', 'control'));
    await serve('other', ...control, '--name', 'other');
    const files = ['--files', join(folder, 'in'), '--output-dir', join(folder, 'before')];
    job = readJobId({ stderr: await das('m1', 'run', '--sandbox', '--command', 'cp {} copy.bin', ...files) });
  });
  afterAll(() => site?.remove());

  it('gets three servers, and only with invitations for servers', async () => {
    await expect(das('m1', 'node', 'invite', '--role', 'server')).rejects.toThrow('not run on a server machine');
    await stop('m1');
    const [worker = [], second = [], third = []] = findJoins(await serve('m1', 'up', '--replicas', '3'));
    await expect(das('m2', ...worker, '--server')).rejects.toThrow('is not for a server');
    await expect(das('m1', 'node', 'invite', '--role', 'server', '--uses', '2')).rejects.toThrow('has one use');
    const admin = /das_[\w-]+/.exec(await das('m1', 'token', 'create', 'ann', '--scope', 'admin'))![0];
    const invite = [process.execPath, dasProgram, 'node', 'invite', '--role', 'server'];
    await expect(site.run('m1', ['env', `DAS_TOKEN=${admin}`, ...invite])).rejects.toThrow('the token of the cluster');
    await forgeServerInvitation(worker[2]!.split('_')[1]!);
    await expect(das('m2', ...worker, '--server')).rejects.toThrow('no server machine has created');
    await serve('m2', ...second, '--name', 'm2');
    await expect(das('m3', ...second)).rejects.toThrow('is used up');
    await serve('m3', ...third, '--name', 'm3');
    await waitForSurvival('m3');
    await expect(das('m2', 'node', 'invite', '--role', 'server')).rejects.toThrow('das node replace');
    await expect(das('m2', 'node', 'replace', 'm3')).rejects.toThrow('still runs');
  });

  it('hands the database over when its first machine stops, and keeps jobs, files and keys', async () => {
    await stop('m1');
    expect(findProcesses('cmdline', join(homes.get('m1')!, 'servers'))).toEqual([]);
    expect(supervisors.get('m1')!.out()).toMatch(/switched over to "m[23]"/);
    await das('m2', 'files', job, '--output-dir', join(folder, 'after'));
    expect((await readFile(join(folder, 'after', 'copy.bin'))).equals(content)).toBe(true);
    await stop('other');
    await serve('other', 'join');
    expect(await runWithVariable('m3', '--node', 'other')).toContain('secret');
    expect(await das('m2', 'cluster', 'backup', join(folder, 'backup.tar.gz'))).toContain('wrote');
  });

  it('notifies a returning machine that a node was removed', async () => {
    await das('m2', 'node', 'remove', 'other');
    const revoked = await listRevoked('m2');
    expect(revoked).toHaveLength(1);
    await serve('m1', 'up');
    await waitFor('m1 has the revocation', async () => (await listRevoked('m1')).length === 1);
    for (const host of ['m1', 'm2', 'm3']) expect(await listRevoked(host)).toEqual(revoked);
  });

  it('leaves no server behind after SIGKILL of a supervisor', async () => {
    const { child } = supervisors.get('m1')!;
    child.kill('SIGKILL');
    await once(child, 'exit');
    const data = join(homes.get('m1')!, 'servers');
    await waitFor('the servers have exited', async () => findProcesses('cmdline', data).length === 0);
    expect(existsSync(join(data, 'postgres/data/postmaster.pid'))).toBe(false);
  });

  it('replaces a machine under its name, and refuses the old one', async () => {
    await stop('m3');
    const lonely = await das('m3', 'up', '--nats-port', '1234').catch(String);
    expect(lonely).toContain('cannot change');
    await serve('m1', 'up');
    await expect(das('m1', 'node', 'replace', 'm3')).rejects.toThrow('--yes');
    const [successor = []] = findJoins(await das('m1', 'node', 'replace', 'm3', '--yes'));
    await writeFile(join(folder, 'invitation'), successor[2]!);
    await serve(
      'spare',
      'join',
      successor[1]!,
      '--invitation-file',
      join(folder, 'invitation'),
      '--server',
      '--name',
      'm3',
    );
    await waitForSurvival('spare');
    await expect(das('m3', 'up')).rejects.toThrow('the server m3 was replaced');
    expect(await runWithVariable('spare')).toContain('secret');
  });

  it('restores the backup of a server machine on a single machine', async () => {
    const home = ['--home', join(folder, 'restored')];
    await das('other', ...home, 'cluster', 'restore', join(folder, 'backup.tar.gz'));
    expect(await readdir(join(folder, 'restored', 'gossip'))).toContain('node-1.keyring');
    await serve('other', ...home, 'up', '--bind', '127.0.0.1');
    await das('other', ...home, 'files', job, '--output-dir', join(folder, 'again'));
    expect((await readFile(join(folder, 'again', 'copy.bin'))).equals(content)).toBe(true);
  });
});
