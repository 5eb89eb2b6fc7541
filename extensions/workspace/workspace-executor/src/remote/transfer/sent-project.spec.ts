import { readdirSync } from 'node:fs';
import { closeMachines } from '../../testing/machines.js';
import { type TransferJob, createTransferHost } from '../../testing/transfer-host.js';

afterEach(closeMachines);

/** The command names only its script, so all other files arrive as a part of the project. */
const createHost = (script: string, setup = '', job: TransferJob = {}) =>
  createTransferHost('sh run {}', { when: 'always', setup: `echo '${script}' >run; ${setup}`, ...job });
/** The person says that no item needs the private files. A line in .dasignore would itself keep them from travelling. */
const agreeing: TransferJob = { ask: async () => 'job' };
/** A question pauses the first part. */
const runAfterQuestion = (host: { run(item: string): Promise<string> }, item: string) =>
  host.run(item).catch(() => host.run(item));
const listCopy = ({ copy }: { copy: string }) => readdirSync(copy, { recursive: true, encoding: 'utf8' }).sort();
const largeData = 'mkdir -p data/deep; echo 1 >data/a.csv; truncate -s 100G data/deep/b';
const key = String.raw`printf -- '-----BEGIN PRIVATE KEY-----\n%064d' 0`;

it.each([
  ['. lib/settings; echo $X', 'mkdir lib; echo X=1 >lib/settings'],
  ['test -e .toolrc && echo styled; ls', 'touch .toolrc'],
  ['echo $1 2>&- >results/deep/$1; :', 'mkdir -p results/deep'],
  ['cat l/f; ls -l loop | wc -l', 'mkdir d; echo 1 >d/f; ln -s d l; ln -s loop loop'],
  ['cat .../* odd/*', String.raw`mkdir ... odd; echo 1 >.../a; echo 2 >odd/$'\xe4\n'`],
  ['cat lib/f; echo 1 >data/$1', `mkdir lib; echo 1 >lib/f; ${largeData}; truncate -s 51M data/deep/b`],
  ['echo $1 >results/$1; echo done', 'mkdir results; echo 1 >results/old; echo results/ >.dasignore'],
  ['cat node_modules/f', 'mkdir node_modules; echo 1 >node_modules/f; echo !node_modules >.dasignore'],
])('gives a script that finds its files by itself the result of a serial loop: %s', async (script, setup) => {
  const host = await createHost(script, setup);
  const serial = await createHost(script, setup);
  expect(serial.loop(['x', 'y'])).toMatchObject({ stderr: '', stdout: await host.run('x', 'y') });
  expect(host.readTree()).toBe(serial.readTree());
});

it('sends nothing that is private or excluded, and follows no link', async () => {
  const secrets = `${key} >deploy.pem; echo 1 >.env; echo 1 >.env.local; echo 1 >prod.env; echo 1 >credentials.json
    echo 1 >own; chmod 600 own; mkdir -m 700 closed; echo 1 >closed/f
    mkdir ../.ssh; echo 1 >../.ssh/id; ln ../.ssh/id hard; ln -s ../.ssh/id key; ln -s ../notes note; ln -s own to-own`;
  const others = 'mkdir .git venv out; touch .git/config venv/f out/f; mkfifo pipe; printf "out/\n!.git" >.dasignore';
  const host = await createHost('cat key note to-own 2>&-; :', `${secrets}; ${others}`, agreeing);
  await host.machines.restart();

  expect(await runAfterQuestion(host, 'x')).toBe('');
  expect(listCopy(host)).toEqual(['a.txt', 'b.txt', 'key', 'note', 'out', 'run', 'to-own']);
  expect(host.shell(`find ${host.worker.place.folder} -type f ! -name .das-network | wc -l`)).toBe('3\n');
});

it('sends no file with a well-known name of credentials, wherever it lies', async () => {
  const names = '.netrc .netrc.bak d/.pgpass .ssh/config d/.config/gh/hosts .env-local .env_prod .env~ Mail/send.php';
  const host = await createHost(':', `mkdir -p .ssh d/.config/gh Mail; touch ${names}`, agreeing);
  await runAfterQuestion(host, 'x');
  expect(listCopy(host)).toEqual(['Mail', 'Mail/send.php', 'a.txt', 'b.txt', 'd', 'd/.config', 'run']);
});

it('sends an excluded file with the stem of an item, but no private one', async () => {
  const setup = 'touch a.env a.key a.raw .netrc; chmod 600 a.key a.txt; ln -s .netrc a.link; echo a.raw >.dasignore';
  const host = await createTransferHost(': {.}', { when: 'always', setup, ...agreeing });
  await runAfterQuestion(host, 'a.txt');
  expect(listCopy(host)).toEqual(['a.link', 'a.raw', 'a.txt', 'b.txt']);
});

it.each([
  'echo 1 >data/deep/f',
  'cat <data/a.csv',
  'cd data/deep',
  'echo "sh: nonexistent directory" >&2',
  'echo "zsh: no such file or directory: f" >&2',
])('notices a shell that continues without a file: %s', async (script) => {
  const host = await createHost(`${script}; echo done`, largeData);
  await expect(host.run('x')).rejects.toThrow('a file is missing there');
});

it('sends only the named files of a folder that is too large', async () => {
  const host = await createHost(':', `${largeData}; echo 1 >data/other`);
  await host.run('data/a.csv');
  expect(listCopy(host)).toEqual(['a.txt', 'b.txt', 'data', 'data/a.csv', 'run']);
});

it('sends no project for the transfer options of GNU parallel alone', async () => {
  const host = await createHost(':', '', { when: 'withoutMount' });
  await host.run('x');
  expect(listCopy(host)).toEqual(['run']);
  expect(await host.job.link.ask({ ask: 'project', revision: 0 })).toMatchObject({ answer: 'refused' });
});

it('needs one more request for a later part, and does not send the outputs of the job back', async () => {
  const host = await createHost('echo 1 >out/$1', 'mkdir out many; cd many; touch $(seq 1100)');
  await host.run('x');
  host.machines.asked.length = 0;
  await host.run('y');
  expect(host.machines.asked.toSorted()).toEqual(['begin', 'end', 'inputs', 'project']);
  expect(listCopy(host).filter((path) => !path.startsWith('many/'))).toHaveLength(6);
});

it.each([
  ['is edited', 'echo 2 >d/f', '2\n'],
  ['is replaced', 'echo 2 >new; mv new d/f', '2\n'],
  ['is deleted', 'rm -r d', ''],
  ['becomes a key', `${key} >d/f`, ''],
  ['gets a closed folder', 'chmod 700 d', ''],
  ['gets a link as its folder', 'mv d ../e; ln -s ../e d', ''],
  ['outgrows the limit', 'truncate -s 1G d/f', ''],
])('gives a later part the present state of a file that %s', async (_, change, expected) => {
  const host = await createHost('cat d/f 2>&-; :', 'mkdir d; echo 1 >d/f', agreeing);
  expect(await host.run('x')).toBe('1\n');
  host.shell(change);
  expect(await runAfterQuestion(host, 'x')).toBe(expected);
});

it('sends no database while it has a journal', async () => {
  const host = await createHost('ls app* 2>&-; :', 'truncate -s 4096 app.db');
  expect(await host.run('x')).toBe('app.db\n');
  host.shell('echo 1 >app.db-wal');
  expect(await host.run('x')).toBe('');
  host.shell('rm app.db-wal');
  expect(await host.run('x')).toBe('app.db\n');
});

it('lets each part create the cache of a tool, and returns none', async () => {
  const host = await createHost('mkdir .pytest_cache; echo $1 | tee .pytest_cache/.gitignore');
  for (const item of ['x', 'y']) expect(await host.run(item)).toBe(`${item}\n`);
  expect(host.shell('ls -A')).not.toContain('.pytest_cache');
});

it('notices a script that continues without the repository', async () => {
  const host = await createHost('test -e .git || echo fatal: not a git repository >&2', 'mkdir .git');
  await expect(host.run('x')).rejects.toThrow('a file is missing there');
  expect(host.machines.notes.at(-1)).toMatch(/missing file.* --include \.git$/);
});

it('takes the choice of a new file service', async () => {
  const host = await createHost('ls');
  await host.run('x');
  host.shell('mv a.txt c.txt');
  await host.machines.restart();
  expect(await host.run('x')).toBe('b.txt\nc.txt\nrun\n');
});

describe('the note', () => {
  it('appears again only if something else stays', async () => {
    const host = await createHost(':');
    for (const change of [':', 'mkdir __pycache__; touch new', largeData, ':']) {
      host.shell(change);
      await host.machines.restart();
      await host.run('x');
    }
    expect(host.machines.notes).toEqual([
      expect.stringMatching(/^hosts get 3 files of your project \(\d+ bytes\)$/),
      expect.stringMatching(/^hosts get 4 files .* data stays here; to send more, add --include data$/),
    ]);
  });

  it('is repeated once for a missing file', async () => {
    const host = await createHost('cat data/a.csv', largeData);
    for (const item of ['x', 'y']) await expect(host.run(item)).rejects.toThrow('a file is missing there');
    expect(host.machines.notes.slice(1)).toEqual([expect.stringMatching(/missing file.* --include data$/)]);
  });

  it.each([
    'mkdir ../.ssh; ln -s ../.ssh data',
    'ln -s .. data',
    'mkdir ../.tool; ln -s ../.tool data',
    `${key} >data; chmod 600 data`,
    'touch .env',
    'touch .netrc; echo .netrc >.dasignore',
    'mkdir -m 700 data; echo data >.dasignore',
  ])('offers no flag that could send credentials: %s', async (setup) => {
    const host = await createHost(':', setup, agreeing);
    await runAfterQuestion(host, 'x');
    expect(host.machines.notes).toEqual([expect.stringMatching(/stays here(; only the owner can read data)?$/)]);
  });
});

it.each<TransferJob['when']>(['always', 'withoutMount'])(
  'creates the folder to which a variable leads, without its files (%s)',
  async (when) => {
    const variables = { OUT: 'data/deep' };
    const host = await createHost('o=$(cd $OUT && pwd); echo rm -rf $o/*', largeData, { when: when!, variables });
    expect(await host.run('x')).toBe(`rm -rf ${host.copy}/data/deep/*\n`);
  },
);
