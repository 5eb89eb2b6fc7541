// @tier ci
// @needs system-python
import { execFileSync } from 'node:child_process';
import { needs } from '@das/testing/run';
import { MountBench } from './testing/mount-bench.js';

let bench: MountBench;
let shell: Awaited<ReturnType<MountBench['startShell']>>;

const runHere = (line: string) => execFileSync('sh', ['-c', line], { cwd: bench.home });

/** Runs a line in the home. Returns its output, or the fallback of its part. */
async function runPart(line: string): Promise<string> {
  await shell.mount.beginPart();
  const output = await shell.run(`cd ${bench.home}; ${line}`);
  await shell.mount.endPart();
  const [fallback] = bench.source.fallbacks.splice(0);
  return fallback === undefined ? output : `${fallback.kind} ${fallback.path?.replace(bench.home, '~')}`;
}

beforeAll(() => {
  needs('fuse', 'python');
  bench = new MountBench();
});
beforeEach(async () => {
  runHere('rm -rf .config/*; echo old > .config/rc; echo old > project/a');
  shell = await bench.startShell();
});
afterAll(() => bench?.close());

it.each([
  ['mkdir .config/x; echo 1 > .config/x/result', 'write ~/.config/x/result'],
  ['mkdir .config/x', 'write ~/.config/x'],
  ['echo new >> .config/rc', 'write ~/.config/rc'],
  ['rm .config/rc', 'write ~/.config/rc'],
  ['gzip < project/a > .config/undo; sed -i s/old/new/ project/a', 'write ~/.config/undo'],
  ['touch $TMPDIR/result', 'leftover $TMPDIR/result'],
  ['rmdir $TMPDIR; ln -s /etc $TMPDIR', 'leftover $TMPDIR/'],
])('a part falls back after %s', async (line, fallback) => expect(await runPart(line)).toBe(fallback));

it('a part stays if it removes its temporary files, and changes only what programs rebuild', async () => {
  const temporary = 'rm $(mktemp); mkdir .config/t; touch .config/t/a; rm -r .config/t';
  expect(await runPart(`${temporary}; touch $TMPDIR/uv-1.lock; echo 1 > .cache/c`)).toBe('');
  expect(await runPart('cat .cache/c')).toBe('1');
});

it('each part sees the current hidden files of the submitter', async () => {
  const look = 'touch .config/used; rm .config/used; ls .config; cat .config/new .config/new .config/rc 2> /dev/null';
  expect(await runPart(`${look}; :`)).toBe('rc\nold');
  runHere('cd .config; echo 1 > new; echo 2 > used; echo 3 > rc');
  expect(await runPart('cd .config; cat new used rc')).toBe('1\n2\n3');
});

it('a new folder above a cache stays on the remote worker, and hides no later file of the submitter', async () => {
  const cache = '.config/app/lib/__pycache__';
  expect(await runPart(`mkdir -p ${cache}; echo 1 > ${cache}/a.pyc`)).toBe('');
  expect(await runPart(`ls .config/app; cat ${cache}/a.pyc; [ ! -e .config/app/new ]`)).toBe('lib\n1');
  runHere('mkdir .config/app; echo 2 > .config/app/new');
  expect(await runPart(`cat .config/app/new ${cache}/a.pyc`)).toBe('2\n1');
});
