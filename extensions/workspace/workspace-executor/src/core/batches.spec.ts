import { type FileEntry, fileExtentBytes } from '@das/contracts/file-protocol';
import { type KnownFile, type WantedExtent, listNextExtents, selectNeighbours } from './batches.js';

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
const toName = ({ path, extent }: WantedExtent): string => `${path}#${extent}`;
const select = (file: KnownFile, neighbours: KnownFile[]): string[] => selectNeighbours(file, neighbours).map(toName);

it('adds the small files of the same type', () => {
  const files = ['a.py', 'b.py', 'd.so'].map((name) => toFile(name, 10));
  const others = [toFile('large.py', 200_000), toFile('folder.py', 10, 'folder')];
  expect(select(toFile('c.py', 10), [...files, ...others])).toEqual(['a.py#0', 'b.py#0']);
});

it.each(['', '.so', '.so.0'])('adds nothing to a program or a library that ends with "%s"', (end) => {
  expect(select(toFile(`/bin/a${end}`, 10), [toFile(`/bin/b${end}`, 10)])).toEqual([]);
});

it.each([
  [0, false, false, 3],
  [4, false, true, 32],
  [50, false, true, 50],
  [4, true, true, 3],
  [4, true, false, 0],
])('reads ahead of extent %d (software: %s, in sequence: %s) %d extents', (extent, isSoftware, isInSequence, count) => {
  const wanted = { ...toFile('a', 100.5 * fileExtentBytes), extent };
  expect(listNextExtents(wanted, isSoftware, isInSequence)).toHaveLength(count);
});
