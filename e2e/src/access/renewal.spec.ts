// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { Gate } from '../support/gate.js';
import { needsCluster, patientDetectors, until, writeFiles } from '../support/harness.js';
import { runAtHome } from './homes.js';

needsCluster();

const folder = createTestFolder();
const env = { ...patientDetectors, DAS_TLS: 'on', DAS_CREDENTIAL_LIFETIME_MS: '12000' };

const tryDas = (...words: string[]) => runAtHome(join(folder, 'home'), words, folder, env);
async function das(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryDas(...words);
  if (code !== 0) throw new Error(`das ${words.join(' ')}: ${stderr}`);
  return stdout.trim();
}
const readHome = (name: string): string => readFileSync(join(folder, 'home', name), 'utf8');
const readTimes = () => JSON.parse(readHome('credentials/node-1.json')) as { issuedAt: number; expiresAt: number };

beforeAll(() => das('up', '--nodes', '1', '--detach'));
afterAll(() => tryDas('down'));

it('runs a job across several renewals', async () => {
  using gate = new Gate();
  const text = `import os, time\ndef map(item):\n    ${gate.wait}\n    return item * int(os.environ['FACTOR'])\n`;
  await writeFiles(folder, { 'job.py': text });
  const job = await das('run', 'job.py', '--range', '0:4', '--env', 'FACTOR=2', '--read', gate.folder, '--detach');
  const { expiresAt } = readTimes();
  await until('a credential is issued after the first has expired', async () => readTimes().issuedAt >= expiresAt);
  gate.open();
  const results = await das('results', job, '--follow');
  expect(results).toBe('0\n2\n4\n6');
});
