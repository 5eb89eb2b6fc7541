// @tier release
// The two commands of the README, for an ordinary user on a Debian that has only Node.js. The copy of the clone has its npm packages and
// its build, because the machine reaches only a mirror of the programs.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream';
import { locateFile } from '@das/kernel/installation';
import { createTestFolder } from '@das/testing/folder';
import { afterFile, needs } from '@das/testing/run';
import { listBlocks, matchesShown, readPage } from '../pages/page.js';
import { getBareDebian } from './bare-debian.js';
import { startMirror } from './mirror.js';

needs('mount', 'bare-debian', 'mirror');
jest.setTimeout(600_000);

const work = createTestFolder();
const clone = resolve(locateFile('.'));

/** Resolves with the output of shell commands. All processes of the machine end with them. */
function run(commands: string): Promise<string> {
  const namespaces = ['--mount', '--net', '--pid', '--ipc', '--fork', '--kill-child'];
  const enter = ['sh', join(clone, 'e2e/src/bare/enter.sh'), getBareDebian(), work, clone, process.execPath];
  return new Promise((succeed, fail) =>
    execFile('unshare', [...namespaces, ...enter, `exec 2>&1 </dev/null\n${commands}`], (error, stdout, stderr) =>
      error ? fail(new Error(stdout + stderr)) : succeed(stdout),
    ),
  );
}

beforeAll(async () => {
  const port = Number(new URL((await startMirror()).DAS_CONDA_MIRROR).port);
  mkdirSync(join(work, 'mirror'));
  const bridge = createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => undefined));
  await once(bridge.listen(join(work, 'mirror/socket')), 'listening');
  afterFile(() => void bridge.close());
});

it('runs a first job without another step, and restores a backup of its job', async () => {
  const output = await run(`
    for name in git python3 ps curl xz cc sudo postgres; do if command -v $name; then exit 1; fi; done
    ./das run wc -w ::: examples/word-count/corpus/*.txt > ~/counts
    for file in examples/word-count/corpus/*.txt; do wc -w $file; done | cmp - ~/counts
    ./das cluster backup ~/backup.tar.gz
    echo 'def map(n): return n + 41' > ~/add.py
    echo 'export const map = (n) => n + 42' > ~/add.mjs
    (cd; for script in add.py add.mjs; do ${clone}/das run --sandbox $script --range 1:2; done)
    ./das down
    export DAS_HOME=~/restored
    ./das cluster restore ~/backup.tar.gz
    ./das up --detach
    ./das results last | cmp - ~/counts
    ./das down`);
  expect(output).toContain('downloading Postgres 17, Python, bubblewrap and nats-server');
  expect(output).toMatch(/^42$[^]*^43$/m);
});

it('runs the demo of the README on three nodes, and downloads the missing programs', async () => {
  const [commands, shown] = listBlocks(readPage('README.md')).map(({ code }) => code);
  const [command] = /^npm run \w+/m.exec(commands!)!;
  // The new folder hides the programs that the other tests have downloaded.
  const output = await run(`DAS_PROGRAMS_DIR=~/demo-programs ${command}`);
  expect(output).toContain('downloading Postgres 17, Python, bubblewrap and nats-server');
  expect(output).toMatch(/The best 10 of 2000 answers.*\n(?: {2}[01]\.\d{3} {2}\(Similarity "\w+" "\w+"\)\n){10}/);
  expect(output).toMatch(/^NODE +SLOTS +PARTS +ITEMS +PER ITEM\n(?:node-[123] .*\n){3}/m);
  // The time differs in each run.
  expect(matchesShown(output, shown!.replaceAll(/ +[\d.]+(?= )/g, '…'))).toBe(true);
});

it('runs tests that need Postgres, NATS and Python, and names the needs of those that it skips', async () => {
  // With a title, a skip is no failure, as in a plain `npm test`.
  const output = await run('npm test -- servers/src/postgres/binaries e2e/src/jobs/main-path tools/names -t .');
  expect(output).toContain('ok e2e (files: 1,');
  expect(output).toContain('lacks the program git');
});
