// @tier release
import { createHash } from 'node:crypto';
import { copyFileSync, lstatSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { JobView, NodeView } from '@das/contracts';
import { SystemClock } from '@das/platform';
import { useHomeDatabase } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { lines, needsCluster, until, userHome, writeFiles } from '../support/harness.js';
import { Installation, versions } from './next-version.js';

needsCluster();

const folder = createTestFolder();
const home = join(folder, 'home');
const installation = new Installation();
const results = lines(6, (item) => item * 2).trim();
const refusal = `the database needs version ${versions.next} of DAS Node, and this is ${versions.current}`;

const tryDas = (words: string[], env = {}) => installation.run(home, words, folder, { DAS_SLOTS: '1', ...env });
async function das(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryDas(words);
  if (code !== 0) throw new Error(`das ${words.join(' ')}: ${stderr}`);
  return stdout.trim();
}

const listVersions = async (): Promise<string[]> =>
  (JSON.parse(await das('--json', 'nodes')) as { nodes: NodeView[] }).nodes.map(({ version }) => version);

/** Starts this version in the home, with a job that has two results and then waits for the gate. Resolves with the job. */
async function startJob(gate: Gate): Promise<string> {
  await das('up', '--detach');
  expect({ das: await das('--version'), versions: await listVersions() }).toEqual({
    das: versions.current,
    versions: [versions.current],
  });
  await writeFiles(folder, { 'job.py': gate.createJob(2).code.text });
  const options = ['--range', '0:6', '--set', 'items-per-part=1', '--read', gate.folder];
  const job = await das('run', 'job.py', ...options, '--detach');
  const read = async () => JSON.parse(await das('--json', 'job', job)) as JobView;
  await until('two items are done', async () => (await read()).items.committed === 2);
  return job;
}

/**
 * Returns the digests of the files of the stopped home and of its tables. Every start of Postgres and NATS changes their own files, and
 * a node derives its credential from the token of that start.
 */
async function describeHome(): Promise<Record<string, string>> {
  const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex');
  const files = readdirSync(home, { recursive: true, encoding: 'utf8' }).filter(
    (file) => !/^(postgres\/data|nats|credentials)\/|\.log$/.test(file) && lstatSync(join(home, file)).isFile(),
  );
  const digests = Object.fromEntries(files.map((file) => [file, hash(readFileSync(join(home, file)))]));
  const dump = (url: string) =>
    startProcess(['psql', '-XAtc', `select schema_to_xml('public', true, false, '')`, url], folder, process.env).ended;
  const tables = await useHomeDatabase({ home, clock: new SystemClock(), env: process.env }, dump);
  expect(tables.stdout).toContain(`<version>${versions.next}</version>`);
  return { ...digests, tables: hash(tables.stdout) };
}

afterEach(() => tryDas(['down', '--now']));

it('das cluster restart stops no node if the Node.js of the supervisor cannot start it again', async () => {
  const runtime = join(createTestFolder(), 'node');
  const own = new Installation();
  const ownHome = join(createTestFolder(), 'home');
  const run = (...words: string[]) => own.run(ownHome, words, folder);
  copyFileSync(process.execPath, runtime);
  const env = { ...process.env, ...userHome, ...own.env };
  await startProcess([runtime, own.program, '--home', ownHome, 'up', '--detach'], folder, env).ended;
  try {
    expect(await run('cluster', 'restart')).toMatchObject({ code: 0 });
    rmSync(runtime);
    copyFileSync('/bin/false', runtime);

    expect((await run('cluster', 'restart')).stderr).toMatch(
      /cannot run this version: exit code 1\n +hint: run `das down`/,
    );
    expect(await run('status')).toMatchObject({ code: 0 });
  } finally {
    await run('down');
  }
});

it('das down and das up upgrade a home with a running job, and the old version then changes nothing', async () => {
  using gate = new Gate();
  const job = await startJob(gate);
  await das('down', '--now');
  installation.install('next');
  await das('up', '--detach');
  await das('down');

  const before = await describeHome();
  installation.install('current');
  const others = { DAS_SLOTS: '2', DAS_TOKEN: 'another-token-of-the-old-version' };
  const refused = await tryDas(['up', '--detach', '--yes'], others);
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining(refusal) });
  expect(await describeHome()).toEqual(before);

  installation.install('next');
  await das('up', '--detach');
  gate.open();
  await das('job', 'resume', job);
  expect(await das('results', job, '--follow')).toBe(results);
  expect(await das('run', 'job.py', '--range', '0:6', '--read', gate.folder, '--colour', 'red')).toBe(results);
});
