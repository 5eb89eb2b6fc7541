// @tier ci
// @needs system-python
import { execFileSync } from 'node:child_process';
import { needs } from '@das/testing/run';
import { discardInputChanges } from '@das/transfer-folders';
import { MountBench } from './testing/mount-bench.js';

let bench: MountBench;
let shell: Awaited<ReturnType<MountBench['startShell']>>;

const runHere = (line: string): string => execFileSync('sh', ['-c', line], { cwd: bench.project, encoding: 'utf8' });
const printTree = String.raw`(find . -printf '%p %m\n'; find . -type f -exec md5sum {} +) | sort`;
const setup = 'find . -mindepth 1 -delete; seq 100000 >a; chmod 750 a; mkdir d; echo inner >d/b';

beforeAll(async () => {
  needs('fuse', 'python');
  bench = new MountBench();
  const variables = { hostVariables: [], movedVariables: [], requiredVariables: [] };
  const transfer = { ...variables, movesHome: false, savesOldVersions: true as const, keepsInputs: true as const };
  shell = await bench.startShell({ settings: { ...bench.settings, transfer } });
});
afterAll(() => bench?.close());

it.each([
  ['rm -r a d', ':'],
  ['mv a new', 'cp -p a new'],
  ['echo more >>a; mv a d/b', 'cp -p a d/b; echo more >>d/b'],
  ['mv a t; echo other >a; mv t new', 'cp -p a new'],
  ['mv d new', 'cp -a d new'],
])('returns a moved file with its content, and keeps the input: %s', async (line, effect) => {
  const expected = runHere(`${setup}; ${effect}; ${printTree}`);
  runHere(setup);
  await shell.mount.beginPart();

  expect(await shell.run(line)).toBe('');
  const { changes } = await shell.mount.endPart();
  await bench.replay.apply(discardInputChanges(changes, new Set([`${bench.project}/a`])));

  expect(runHere(printTree)).toBe(expected);
  await shell.mount.beginPart();
  expect(await shell.run(printTree)).toBe(expected.trim());
});
