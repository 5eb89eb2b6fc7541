import { readFileSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { startProcess } from '../command-line.js';
import { dasProgram, writeFiles } from '../harness.js';

const script = `import os, time
def map(item):
    while item >= 2 and not os.path.exists(os.environ['GATE']): time.sleep(0.05)
    return item
`;
let folder: string;

const tryDas = (...words: string[]) =>
  startProcess([process.execPath, dasProgram, '--home', join(folder, 'home'), ...words], join(folder, 'code'), {
    ...process.env,
    DAS_TLS: 'on',
    DAS_CREDENTIAL_LIFETIME_MS: '12000',
    GATE: join(folder, 'gate/go'),
  }).ended;
async function das(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryDas(...words);
  if (code !== 0) throw new Error(`das ${words.join(' ')}: ${stderr}`);
  return stdout.trim();
}
const readHome = (name: string): string => readFileSync(join(folder, 'home', name), 'utf8');
const readTimes = () => JSON.parse(readHome('credentials/node-1.json')) as { issuedAt: number; expiresAt: number };

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'das-e2e-'));
  await chmod(folder, 0o755);
  await writeFiles(join(folder, 'code'), { 'job.py': script });
  await mkdir(join(folder, 'gate'));
  await das('up', '--nodes', '1', '--detach');
});
afterAll(async () => {
  await tryDas('down');
  await rm(folder, { recursive: true, force: true });
});

it('runs a job across several renewals, and keeps it when the authority is replaced', async () => {
  const job = await das('run', 'job.py', '--range', '0:4', '--env', 'GATE', '--read', join(folder, 'gate'), '--detach');
  const first = readTimes();
  while (readTimes().issuedAt < first.expiresAt) await pause(200);
  await writeFile(join(folder, 'gate/go'), '');
  const results = await das('results', job, '--follow');
  expect(results.split('\n')).toHaveLength(4);

  const ca = readHome('ca.crt');
  expect((await tryDas('authority', 'rotate')).stderr).toContain('das down');
  await das('down');
  await das('authority', 'rotate');
  await das('up', '--nodes', '1', '--detach');
  expect(readHome('ca.crt')).not.toBe(ca);
  expect(await das('results', job)).toBe(results);
});
