import { type FileEntry, fileBlockBytes } from '@das/contracts';
import { type KnownFile, type WantedBlock, planPack } from './packs.js';

const toFile = (path: string, bytes: number, kind: FileEntry['kind'] = 'file'): KnownFile => ({
  path,
  entry: {
    kind,
    bytes,
    mode: 0o644,
    modifiedNs: '0',
    accessedNs: '0',
    changedNs: '0',
    blocks: 0,
    device: 0,
    group: 0,
    links: 1,
    version: path,
  },
});
const toName = ({ path, block }: WantedBlock): string => `${path}#${block}`;
const plan = (file: KnownFile, block: number, neighbours: KnownFile[], cached: string[] = []): string[] =>
  planPack({ ...file, block }, neighbours, (one) => cached.includes(toName(one))).map(toName);

it('adds the small files of the same type that are not cached', () => {
  const files = ['a.py', 'b.py', 'c.py', 'd.so'].map((name) => toFile(name, 10));
  const others = [toFile('large.py', 100_000), toFile('empty.py', 0), toFile('folder.py', 10, 'folder')];
  expect(plan(files[0]!, 0, [...files, ...others], ['c.py#0'])).toEqual(['a.py#0', 'b.py#0']);
});

it('adds nothing to a program without an extension', () => {
  expect(plan(toFile('/bin/ls', 10), 0, [toFile('/bin/cp', 10)])).toEqual(['/bin/ls#0']);
});

it.each(['.so', '.so.0'])('adds nothing to a library that ends with %s', (end) => {
  expect(plan(toFile(`a${end}`, 10), 0, [toFile(`b${end}`, 10)])).toEqual([`a${end}#0`]);
});

it('reads ahead only in a file that is read in sequence', () => {
  const video = toFile('a.mp4', 3.5 * fileBlockBytes);
  expect(plan(video, 1, [])).toEqual(['a.mp4#1']);
  expect(plan(video, 1, [], ['a.mp4#0'])).toEqual(['a.mp4#1', 'a.mp4#2', 'a.mp4#3']);
});

it.each([
  [10, 256],
  [65_536, 16],
])('fits files of %d bytes into one message', (bytes, count) => {
  const files = Array.from({ length: 1_000 }, (_, at) => toFile(`${at}.h`, bytes));
  expect(plan(files[0]!, 0, files)).toHaveLength(count);
});
