// @tier release
// @needs oldest-release previous-release
// Each earlier release runs two jobs until its node is killed. This version then continues in the same home (ADR 19).
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readState } from '@das/cluster-home';
import type { JobView } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { Gate } from '../support/gate.js';
import { lines, needsCluster, repository, until, writeFiles } from '../support/harness.js';
import { createHomeRunner } from './home-runner.js';
import { oldest, previous, runOnDatabase } from './old-releases.js';

needsCluster();

type Runner = ReturnType<typeof createHomeRunner>;

const fresh = createHomeRunner(createTestFolder());
const doubled = lines(6, (item) => item * 2).trim();
const inputs = { 'in/a': '1\n', 'in/b': '2\n', 'in/c': '3\n', 'in/d': '4\n', 'out/.keep': '' };

const readStarts = (folder: string): string =>
  existsSync(join(folder, 'starts')) ? readFileSync(join(folder, 'starts'), 'utf8') : '';
const readJob = async (runner: Runner, job: string) => JSON.parse(await runner.run(['--json', 'job', job])) as JobView;
/** Each dump has a random key in the lines that begin with a backslash. */
const dumpSchema = async ({ home }: Runner) =>
  (await runOnDatabase(home, ['pg_dump', '--schema-only'])).replace(/^\\.*/gm, '');

/** Leaves a job with two committed items, and a third one that waits. */
async function startSandboxedJob(old: Runner, gate: Gate): Promise<string> {
  const options = ['--range', '0:6', '--set', 'items-per-part=1', '-j', '1', '--read', gate.folder];
  const job = await old.run(['run', '--sandbox', 'job.py', ...options, '--detach']);
  await until('two items are committed', async () => (await readJob(old, job)).items.committed === 2);
  return job;
}

/** All items are in one part. So no commit contains the two finished ones, and only the journal knows them. */
async function startCommand(old: Runner, gate: Gate, folder: string): Promise<string> {
  // Each start of an item adds a line to `starts`. An item removes its input, so a finished one cannot run again. The item `c` waits.
  const command = `echo {} >> starts; [ {} != c ] || while [ -e ${gate.file} ]; do sleep 0.05; done; cat in/{} && mv in/{} out/{}`;
  const options = ['-j', '1', '--set', 'items-per-part=4', '--detach'];
  const job = await old.run(['run', ...options, '--command', command, ':::', 'a', 'b', 'c', 'd']);
  await until('the third item waits', async () => readStarts(folder) === 'a\nb\nc\n');
  return job;
}

/** Kills the node first, because a node that stops in order would commit the finished items. */
async function crashCluster(old: Runner, command: string): Promise<void> {
  const { nodes } = (await readState(old.home))!;
  await old.run(['job', 'pause', command]);
  for (const node of nodes) process.kill(node.process!.pid, 'SIGKILL');
  await old.run(['down']);
}

beforeAll(async () => {
  await fresh.run(['up', '--detach']);
  await fresh.run(['down']);
});

describe.each([oldest, previous])('the interrupted jobs of $version', ({ version, das }) => {
  const folder = createTestFolder();
  const backup = join(folder, 'backup.tar.gz');
  const old = createHomeRunner(folder, () => das);
  const upgraded = createHomeRunner(folder);
  const restored = createHomeRunner(createTestFolder());
  const gate = new Gate();
  const jobs = { sandboxed: '', command: '' };

  beforeAll(async () => {
    await writeFiles(folder, { 'job.py': gate.createJob(2).code.text, ...inputs });
    expect(await old.run(['--version'])).toBe(version);
    await old.run(['up', '--detach'], { DAS_SLOTS: '2' });
    jobs.sandboxed = await startSandboxedJob(old, gate);
    jobs.command = await startCommand(old, gate, folder);
    await old.run(['cluster', 'backup', backup]);
    await crashCluster(old, jobs.command);
    gate.open();
    await upgraded.run(['up', '--detach'], { DAS_SLOTS: '2' });
  });

  afterAll(async () => {
    gate.open();
    await Promise.all([upgraded, restored].map((runner) => runner.attempt(['down'])));
  });

  it('in its home: a sandboxed job finishes', async () => {
    expect(await upgraded.run(['results', jobs.sandboxed, '--follow'])).toBe(doubled);
  });

  it('in its home: a command finishes, and repeats only the item that was running', async () => {
    const { items, workspace } = await readJob(upgraded, jobs.command);
    const files = readdirSync(join(folder, '.local/state/das/workspaces/ended'));
    expect(items.committed).toBe(0);
    expect(files).toEqual(expect.arrayContaining([`${workspace}.journals`, `${workspace}.intents`]));

    await upgraded.run(['job', 'resume', jobs.command]);

    expect(await upgraded.run(['results', jobs.command, '--follow'])).toBe('1\n2\n3\n4');
    expect(readStarts(folder)).toBe('a\nb\nc\nc\nd\n');
    expect(readdirSync(join(folder, 'in'))).toEqual([]);
  });

  it('in its home: the schema becomes equal to a new one', async () => {
    await upgraded.run(['down']);
    const expected = await dumpSchema(fresh);

    expect(expected).toContain('has_only_log');
    expect(await dumpSchema(upgraded)).toBe(expected);
  });

  it('in its backup: a sandboxed job finishes, and a command ends as outdated', async () => {
    await restored.run(['cluster', 'restore', backup]);
    await restored.run(['up', '--detach']);

    expect(await restored.run(['results', jobs.sandboxed, '--follow'])).toBe(doubled);
    expect(await readJob(restored, jobs.command)).toMatchObject({ state: 'failed', failure: { code: 'JOB_OUTDATED' } });
  });
});

it('a new home has exactly the columns of its generated page', async () => {
  const query = `select table_name || '.' || column_name from information_schema.columns
      where table_schema = 'public' and table_name <> 'das_migrations'`;
  const program = `import('./tools/reference/schema.mjs').then(({ formatSchema }) => console.log(formatSchema()))`;
  const page = execFileSync(process.execPath, ['-e', program], { cwd: repository, encoding: 'utf8' });
  const sections = page.split('\n### `').slice(1);
  const shown = sections.flatMap((text) =>
    [...text.matchAll(/^- `(\w+)`/gm)].map(([, column]) => `${text.split('`', 1)[0]}.${column}`),
  );

  const stored = await runOnDatabase(fresh.home, ['psql', '-XAtc', query]);

  expect(shown.sort()).toEqual(stored.trim().split('\n').sort());
});

it('refuses a home from before 0.3.0 with one error, and changes none of its tables', async () => {
  const tooOld = createHomeRunner(createTestFolder());
  const backup = join(repository, 'e2e/releases/0.3.0/backup.tar.gz');
  const readTables = () =>
    runOnDatabase(tooOld.home, ['psql', '-XAtc', `select schema_to_xml('public', true, false, '')`]);
  await tooOld.run(['cluster', 'restore', backup]);
  await runOnDatabase(tooOld.home, ['psql', '-Xc', 'delete from das_migrations where id > 2']);
  const before = await readTables();

  const { code, stderr } = await tooOld.attempt(['up', '--detach']);

  expect(code).toBe(1);
  expect(stderr.match(/a version before 0\.3\.0/g)).toHaveLength(1);
  expect(stderr).toContain('install DAS Node 0.3.0');
  expect(await readTables()).toBe(before);
});
