// @tier ci
import { execSync } from 'node:child_process';
import { relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { findInDoubt } from '../core/intents.js';
import { createManifest } from '../testing/manifests.js';
import { NamedFiles, readInputStamp } from './named-files.js';

const folder = createTestFolder();
const run = (line: string): unknown => execSync(line, { cwd: folder, shell: 'bash' });
beforeAll(() => void run(String.raw`mkdir in out; touch a.txt a.gz b.txt in/7 out/7 job.sh log $'\xff'`));

function open(shellText: string, count = 1): NamedFiles {
  const command = { run: 'shell' as const, words: [], values: { count } };
  const code = { language: 'command' as const, filename: 'a.sh', digest: '', command };
  return new NamedFiles(createManifest({ folder, code, shellText }), false);
}
const show = (files: readonly { path: string }[]): string => files.map(({ path }) => relative(folder, path)).join(' ');

it.each([
  ['pack {} {.}.gz', 'a.txt', 'a.txt'],
  ['diff {1} {2}', ['a.txt', 'b.txt'], 'a.txt b.txt'],
  ['sort in/{} > out/{} 2>>"out/{}"', 7, 'in/7'],
  [`grep '>' in/{} > tmp; cat tmp > in/{}`, '7', 'in/7'],
  ['sed -i 1d {}/7', 'in', 'in in/7'],
  ['{}', 'gzip -c a.txt > a.gz', 'a.txt'],
  ['cat {}', '\udcff', '\udcff'],
  ['cd in && gzip {}', '7', 'in/7'],
  ['cat {}*.txt', 'a', 'a.txt'],
  ['cat {}', '/dev/null', ''],
  ['cat {}', 'no\0name', ''],
])('finds the inputs of %s for %j', (text, item, expected) => {
  const files = open(text, Array.isArray(item) ? item.length : 1);
  expect(show(files.findInputs(JSON.stringify(item), 0))).toBe(expected);
});

it('finds the script of a command, and the places of its outputs', () => {
  const files = open('sh job.sh {} -d /mnt/one > /mnt/two/{}.out 2>> log');
  expect(show(files.findFixedInputs())).toBe('job.sh');
  expect([...files.listFixedPaths(), ...files.listFolders('"a"', 0)]).toEqual(
    expect.arrayContaining([folder, '/mnt/one', '/mnt/two']),
  );
});

it.each([
  ['mount', 'mkdir mount', 'mount'],
  ['to-folder', 'ln -s in to-folder', 'in'],
  ['to-file', 'ln -s "$PWD/in/7" to-file', 'in'],
  ['to-missing', 'ln -s next to-missing; ln -s out/new next', 'out'],
  ['loop', 'ln -s ../loop in/back; ln -s in/back loop', 'in'],
])('finds the file system behind the path %s', (name, setup, expected) => {
  run(setup);
  expect(open('touch {}').listFolders(JSON.stringify(name), 0)).toContain(`${folder}/${expected}`);
  expect(open(`cp {} ${name}`).listFixedPaths()).toContain(`${folder}/${expected}`);
});

it.each([
  ['x.txt', 'echo >> x.txt', true],
  ['x.txt', 'rm x.raw', true],
  ['x.txt', 'echo >> x.raw', false],
  ['tree', 'rm tree/deep/leaf', true],
  ['tree', 'touch tree/new', false],
])('decides whether the item %s is in doubt after: %s', (item, change, isInDoubt) => {
  run('mkdir -p tree/deep; touch x.txt x.raw tree/deep/leaf');
  const inputs = open('pack {} {.}.raw').describeInputs(JSON.stringify(item), 0);
  const intent = { from: 0, to: 1, boot: '', paths: [], pending: [], inputs };
  run(change);
  expect(findInDoubt([intent], [intent], readInputStamp).length > 0).toBe(isInDoubt);
});
