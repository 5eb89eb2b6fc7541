// @tier ci
import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { readHomeRecord } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { readJobId } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { needsCluster, parseLines, writeFiles } from '../support/harness.js';
import { runAtHome } from './homes.js';

needsCluster();

const folder = createTestFolder();
const gate = new Gate();
/** Items from 2 on wait for the gate. The second module makes the code an object. */
const files = {
  'job.py': `import os, time, factor
def map(item):
    if item >= 2:
        ${gate.wait}
    return item * factor.value * int(os.environ['SIGN'])
`,
  'factor.py': 'value = 3\n',
};
let job: string;

const tryDas = (home: string, ...words: string[]) =>
  runAtHome(join(folder, home), words, join(folder, 'code'), { DAS_SLOTS: '1', ...(home === 'old' && { SIGN: '1' }) });
async function das(home: string, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryDas(home, ...words);
  if (code !== 0) throw new Error(`das ${words.join(' ')}: ${stderr}`);
  return stdout.trim();
}

async function readPorts(home: string) {
  const { natsPort, restPorts } = await readHomeRecord(join(folder, home));
  return [natsPort, restPorts['node-1']];
}

beforeAll(async () => {
  await writeFiles(join(folder, 'code'), files);
  await das('old', 'up', '--nodes', '2', '--detach');
  const options = ['--include', 'factor.py', '--env', 'SIGN', '--read', gate.folder];
  job = await das('old', 'run', '--sandbox', 'job.py', '--range', '0:6', ...options, '--detach');
});
afterAll(() => Promise.all(['old', 'new'].map((home) => tryDas(home, 'down'))));

it('restarts the nodes one by one and the leader last, and a client that follows a job continues', async () => {
  const follower = tryDas('old', 'results', job, '--follow');
  const { leader } = (JSON.parse(await das('old', '--json', 'status')) as { leader: { leader: string } }).leader;
  const { restarted } = JSON.parse(await das('old', '--json', 'cluster', 'restart', '--rolling')) as {
    restarted: string[];
  };
  expect(restarted).toEqual([expect.any(String), leader]);
  await das('old', 'cluster', 'backup', '../running.tar.gz');
  gate.open();
  expect(parseLines((await follower).stdout)).toEqual([0, 3, 6, 9, 12, 15]);
});

it('passes the checks of the cluster', async () => {
  const findings = JSON.parse(await das('old', '--json', 'doctor')) as { level: string; what: string }[];
  const passed = findings.filter(({ level }) => level === 'ok').map(({ what }) => what);
  expect(passed).toEqual(expect.arrayContaining(['clock', 'network', 'access', 'versions', 'safety']));
});

it('returns the metrics of all services of a node', async () => {
  const { nodes } = JSON.parse(readFileSync(join(folder, 'old/cluster.json'), 'utf8')) as { nodes: { rest: string }[] };
  const headers = { authorization: `Bearer ${readFileSync(join(folder, 'old/token'), 'utf8').trim()}` };
  const text = await (await fetch(`${nodes[0]?.rest}/metrics`, { headers })).text();
  expect(text).toMatch(/^das_http_requests_total[^]*^das_executor_slots/m);
});

it('backs up a stopped cluster, and overwrites neither a file nor a home', async () => {
  await das('old', 'down');
  await das('old', 'cluster', 'backup', '../stopped.tar.gz', '--no-secrets');
  const token = readFileSync(join(folder, 'old/token'), 'utf8').trim();
  expect(gunzipSync(readFileSync(join(folder, 'stopped.tar.gz'))).includes(token)).toBe(false);
  expect((await tryDas('old', 'cluster', 'backup', '../stopped.tar.gz')).stderr).toContain('exists already');
  expect((await tryDas('old', 'cluster', 'backup', '../no/file.tar.gz')).stderr).toMatch(
    /the folder .* does not exist/,
  );
  expect((await tryDas('old', 'cluster', 'restore', '../stopped.tar.gz')).stderr).toContain('is not empty');
});

it('refuses a changed file before it creates the home', async () => {
  const changed = gunzipSync(readFileSync(join(folder, 'running.tar.gz')))
    .toString('latin1')
    .replace('PGDMP', 'PGDMX');
  writeFileSync(join(folder, 'changed.tar.gz'), gzipSync(Buffer.from(changed, 'latin1')));
  expect((await tryDas('new', 'cluster', 'restore', '../changed.tar.gz')).stderr).toContain('its SHA-256 differs');
  expect(existsSync(join(folder, 'new'))).toBe(false);
});

it('completes a job from a backup that was taken while it ran, with its code and its variables', async () => {
  const ports = await readPorts('old');
  await rm(join(folder, 'old'), { recursive: true });
  expect(statSync(join(folder, 'running.tar.gz')).mode & 0o777).toBe(0o600);
  expect(await das('new', 'cluster', 'restore', '../running.tar.gz')).toMatch(/^restored 1 job in .* up`$/);
  expect(readdirSync(join(folder, 'new/objects'))).toHaveLength(1);
  expect(await readPorts('new')).toEqual(ports);
  await das('new', 'up', '--detach');
  expect(parseLines(await das('new', 'results', job, '--follow'))).toEqual([0, 3, 6, 9, 12, 15]);
});

it('restores the output files of an ended job', async () => {
  const command = ['--sandbox', '--command', 'seq 300000 > numbers', '--range', '0:1'];
  const id = readJobId(await tryDas('new', 'run', ...command, '--output-dir', '../before'));
  await das('new', 'cluster', 'backup', '../files.tar.gz');
  await das('new', 'down');
  await rm(join(folder, 'new'), { recursive: true });
  await das('new', 'cluster', 'restore', '../files.tar.gz');
  await das('new', 'up', '--detach');
  await das('new', 'files', id, '--output-dir', '../after');
  const read = (name: string) => readFileSync(join(folder, name, 'numbers'));
  expect(read('after').length).toBe(1_988_895);
  expect(read('after').equals(read('before'))).toBe(true);
});
