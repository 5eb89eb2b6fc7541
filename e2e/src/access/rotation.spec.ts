// @tier release
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { needsCluster, patientDetectors, writeFiles } from '../support/harness.js';
import { listSecrets, tryRead } from './home-secrets.js';
import { runAtHome } from './homes.js';
import { startSession, tryHeaders } from './sessions.js';

needsCluster();

const folder = createTestFolder();
const home = join(folder, 'home');
const tryDas = (words: string[], env = {}) =>
  runAtHome(home, words, folder, { ...patientDetectors, DAS_TLS: 'on', ...env });
async function das(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryDas(words);
  expect({ code, stderr }).toEqual({ code: 0, stderr });
  return stdout.trim();
}
const readHome = (name: string): string => tryRead(join(home, name)).trim();

async function canLogIn(PGUSER: string, PGPASSWORD: string): Promise<boolean> {
  const env = { PATH: process.env['PATH'], PGUSER, PGPASSWORD, PGHOST: realpathSync(join(home, 'postgres/socket')) };
  const psql = join(process.env['DAS_PG_BIN'] ?? '', 'psql');
  return (await startProcess([psql, '-Xwc', 'select', 'postgres'], folder, env).ended).code === 0;
}

/** Collects one credential of each kind. Returns a function that tells which of them work. */
async function collectCredentials(): Promise<() => Promise<boolean[]>> {
  const { url, token } = JSON.parse(await das('token', 'create', 'ann', '--json')) as { url: string; token: string };
  const headers = [
    ...[token, readHome('token')].map((text) => ({ authorization: `Bearer ${text}` })),
    await startSession(url, { token: readHome('token') }, readHome('ca.crt')),
  ];
  const passwords = { das: readHome('postgres/password'), das_node: readHome('postgres/node-password') };
  return async () => {
    const current = (JSON.parse(await das('status', '--json')) as { caller: { url: string } }).caller.url;
    return Promise.all([
      ...headers.map(async (sent) => (await tryHeaders(current, sent, readHome('ca.crt'))) === 200),
      ...Object.entries(passwords).map(([user, password]) => canLogIn(user, password)),
    ]);
  };
}

beforeAll(() => das('up', '--nodes', '1', '--detach'));
afterAll(() => tryDas(['down']));

it('replaces every secret with one command, and a job with --env continues', async () => {
  using gate = new Gate();
  const text = `import os, time\ndef map(item):\n    ${gate.wait}\n    return item * int(os.environ['FACTOR'])\n`;
  await writeFiles(folder, { 'job.py': text });
  const job = await das(
    'run',
    '--sandbox',
    'job.py',
    '--range',
    '0:4',
    '--env',
    'FACTOR=2',
    '--read',
    gate.folder,
    '--detach',
  );
  const secrets = listSecrets(home);
  const tryOld = await collectCredentials();
  expect(await tryOld()).not.toContain(false);
  await das('node', 'invite');

  expect((await tryDas(['cluster', 'rotate-keys', 'all'])).stderr).toContain('das down');
  await das('down');
  expect((await tryDas(['cluster', 'rotate-keys', 'all'], { DAS_TOKEN: readHome('token') })).stderr).toContain(
    'unset it',
  );
  expect((await tryDas(['cluster', 'rotate-keys', 'all'])).stderr).toMatch(
    /the admin token and 1 user \(ann\) [^]*--yes/,
  );
  expect(listSecrets(home)).toEqual(secrets);
  await das('cluster', 'rotate-keys', 'all', '--yes');
  await das('up', '--detach');

  expect(listSecrets(home).filter((secret) => !secrets.includes(secret))).toHaveLength(secrets.length);
  expect(await tryOld()).not.toContain(true);
  const { tokens } = JSON.parse(await das('token', 'list', '--json')) as { tokens: { state: string }[] };
  expect(tokens.map(({ state }) => state)).toEqual(['valid', 'revoked', 'revoked']);
  expect(await (await collectCredentials())()).not.toContain(false);
  gate.open();
  expect(await das('results', job, '--follow')).toBe('0\n2\n4\n6');
});
