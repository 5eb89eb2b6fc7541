// @tier release
// A home between two real major versions of Postgres: the system's version, and an older one from conda-forge.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { findPostgres } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startMirror } from '../bare/mirror.js';
import { Disk } from '../faults/network/disk.js';
import { Gate } from '../support/gate.js';
import { dasProgram, needsCluster, parseLines, until, writeFiles } from '../support/harness.js';
import { createHomeRunner } from './home-runner.js';

needsCluster();
needs('postgres-other', 'mirror', 'mount', 'loop', 'ext4');

const folder = createTestFolder();
const gate = new Gate();
let disk: Disk;
const { home, start, attempt, run } = createHomeRunner(folder, () => disk.on([process.execPath, dasProgram], folder));
const locate = (path: string): string => disk.toOuterPath(join(home, 'postgres', path));
const oldBin = process.env['DAS_TEST_OTHER_PG_BIN'] ?? '';
/** Without the saved DAS_PG_BIN, the old programs are out of reach, as after an upgrade of the system. */
const upWithoutOld = ['up', '--detach', '--reset'];
const readVersion = (data = 'data'): string => readFileSync(locate(`${data}/PG_VERSION`), 'utf8').trim();
const downloads = { DAS_PROGRAMS_DIR: join(folder, 'programs') };
const toNew = { ...downloads, DAS_PG_BIN: '' };
const jobs: string[] = [];
let oldVersion: string;

async function expectResults(): Promise<void> {
  const outputs = await Promise.all(jobs.map((job) => run(['results', job])));
  expect(outputs.map((output) => parseLines(output))).toEqual([
    [0, 3],
    [0, 3, 6, 9],
  ]);
}

beforeAll(async () => {
  toNew.DAS_PG_BIN = await findPostgres({ path: process.env['PATH'] });
  disk = await Disk.create(home);
  await writeFiles(folder, {
    'job.py': `import os, time\ndef map(item):\n    if item >= 2:\n        ${gate.wait}\n    return item * 3\n`,
  });
  await run(['up', '--detach'], { DAS_PG_BIN: oldBin });
  const submit = (range: string) => run(['run', 'job.py', '--range', range, '--read', gate.folder, '--detach']);
  // The first job must end first, because the second one keeps the only slot until the gate opens.
  jobs.push(await submit('0:2'));
  await run(['results', jobs[0]!]);
  jobs.push(await submit('0:4'));
  await run(['down']);
  gate.open();
  oldVersion = readVersion();
});
afterAll(async () => {
  await attempt(['down']);
  await disk.close();
});

it('names one line that downloads the version of the home, which then runs without a conversion', async () => {
  const { code, stderr } = await attempt(upWithoutOld, downloads);
  expect({ code, stderr }).toEqual({
    code: 1,
    stderr: expect.stringMatching(`lacks Postgres ${oldVersion};[^]*das doctor --install`),
  });
  await run(['doctor', '--install'], { ...downloads, ...(await startMirror()), DAS_PG_BIN: '' });
  await run(['cluster', 'backup', 'old.tar.gz'], { ...downloads, DAS_PG_BIN: '' });
  expect(readVersion()).toBe(oldVersion);
});

it('keeps the data if the disk becomes full during the conversion', async () => {
  const { bavail, bsize } = statfsSync(locate(''));
  execFileSync('fallocate', ['--length', String(bavail * bsize - 20 * 2 ** 20), locate('filler')]);
  const { stderr } = await attempt(upWithoutOld, toNew);
  rmSync(locate('filler'));
  expect(stderr).toMatch(/the data is unchanged[^]*No space left[^]*set DAS_PG_BIN=/);
  expect(readVersion()).toEqual(oldVersion);
  expect(existsSync(locate('converting'))).toBe(false);
});

it('converts the home after a killed conversion, and completes its unfinished job', async () => {
  const killed = start(upWithoutOld, toNew);
  await until('the second server has data', async () => ['converting/data', 'data.old'].map(locate).some(existsSync));
  killed.child.kill('SIGKILL');
  await killed.ended;
  await until('the old server has stopped', async () => !existsSync(locate('data/postmaster.pid')));
  await run(upWithoutOld, toNew);
  expect(readVersion()).not.toBe(oldVersion);
  expect(readVersion('data.old')).toBe(oldVersion);
  expect(existsSync(locate('converting'))).toBe(false);
  await run(['job', 'resume', jobs[1]!]);
  await expectResults();
});

it('refuses the older version that DAS_PG_BIN names, and keeps the data', async () => {
  await run(['down']);
  const { code, stderr } = await attempt(['up', '--detach'], { DAS_PG_BIN: oldBin });
  expect({ code, stderr }).toEqual({
    code: 1,
    stderr: expect.stringContaining(`cannot move to the older ${oldVersion}`),
  });
  await run(upWithoutOld);
  await expectResults();
});

it('restores the backup of the downloaded older version on the newer one, but not the reverse', async () => {
  const restored = createHomeRunner(createTestFolder());
  await run(['cluster', 'backup', 'new.tar.gz']);
  const { stderr } = await restored.attempt(['cluster', 'restore', join(folder, 'new.tar.gz')], { DAS_PG_BIN: oldBin });
  expect(stderr).toContain(`or newer, and this is ${oldVersion}`);
  await run(['down']);
  await restored.run(['cluster', 'restore', join(folder, 'old.tar.gz')]);
  await restored.run(['up', '--detach']);
  const results = await restored.run(['results', jobs[0]!]).finally(() => restored.run(['down']));
  expect(parseLines(results)).toEqual([0, 3]);
});
