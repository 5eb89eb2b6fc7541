import * as fc from 'fast-check';
import {
  type BundleFile,
  InvalidBundleError,
  ManifestWriter,
  findLayer,
  formatManifest,
  parseManifest,
} from './manifest.js';
import { comparePaths, findPathProblem, findCaseConflicts } from './paths.js';

const file = (path: string, more: Partial<BundleFile> = {}): BundleFile => ({
  path,
  executable: false,
  bytes: 1,
  digest: 'a'.repeat(64),
  ...more,
});

describe('formatManifest and parseManifest', () => {
  it('sort the files by code points', () => {
    const files = ['b/a.py', 'B.py', 'b.py', 'ä.py', '\u{1f600}.py', '\uffee.py'].map((path) => file(path));
    const text = formatManifest(files);
    expect(formatManifest([...files].reverse())).toBe(text);
    expect(parseManifest(text).map(({ path }) => path)).toEqual([
      'B.py',
      'b.py',
      'b/a.py',
      'ä.py',
      '\uffee.py',
      '\u{1f600}.py',
    ]);
  });

  it('sort paths like the bytes of their UTF-8', () =>
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), fc.string({ unit: 'binary' }), (a, b) => {
        expect(Math.sign(comparePaths(a, b))).toBe(Buffer.compare(Buffer.from(a), Buffer.from(b)));
      }),
    ));

  it.each([
    ['../x', 'leaves'],
    ['a/../../x', 'leaves'],
    ['/etc/passwd', 'absolute'],
    ['C:/x', 'absolute'],
    ['a\\b', 'backslash'],
    ['a//b', 'empty part'],
    ['./a', 'empty part'],
    ['a\nb', 'control'],
    ['', 'empty'],
    ['\ud800', 'Unicode'],
    ['x'.repeat(401), 'longer'],
  ])('reject the path %j', (path, reason) => {
    expect(findPathProblem(path)).toContain(reason);
    expect(() => formatManifest([file(path)])).toThrow(InvalidBundleError);
  });

  it('reject a repeated path, a file that is also a folder, an empty list, too many files and too many bytes', () => {
    expect(() => formatManifest([file('a'), file('a')])).toThrow('twice');
    expect(() => formatManifest([file('a'), file('a/b'), file('a.x')])).toThrow('"a" is both a file and a folder');
    expect(() => formatManifest([])).toThrow('no files');
    expect(() => formatManifest(Array.from({ length: 100_001 }, (_, n) => file(`f${n}`)))).toThrow('100000 files');
    const deep = Array.from({ length: 600 }, (_, n) => file(`${n}${'/a'.repeat(190)}`));
    expect(() => formatManifest(deep)).toThrow('100000 folders');
    expect(() => formatManifest([file('a', { bytes: 64 * 1024 * 1024 }), file('b')])).toThrow('64 MiB');
  });

  it('mark objects, which do not count for the size of the encoded bundle', () => {
    const files = [file('a', { bytes: 64 * 1024 ** 3, isObject: true }), file('b')];
    expect(parseManifest(formatManifest(files))).toEqual(files);
  });

  it('accept only the exact format that they write', () => {
    const text = formatManifest([file('a'), file('b', { executable: true })]);
    expect(formatManifest(parseManifest(text))).toBe(text);
    const [first, a, b] = text.split('\n');
    for (const changed of [
      `${first}\n${b}\n${a}\n`,
      `${text}\n`,
      text.trimEnd(),
      `x${text}`,
      text.replace(' 1 ', ' 01 '),
    ])
      expect(() => parseManifest(changed)).toThrow(InvalidBundleError);
  });

  it('count the lines before they read one', () => {
    expect(() => parseManifest(`das-bundle-1${'\n'.repeat(160_000_000)}`, 'layer')).toThrow('files');
  });

  it('accept only names that a file system can store', () => {
    expect(findPathProblem(`${'a'.repeat(255)}/${'ä'.repeat(127)}`)).toBeUndefined();
    expect(findPathProblem(`a/${'ä'.repeat(128)}`)).toBe('a name in the path has more than 255 bytes');
  });

  it('findCaseConflicts returns paths that differ only in case', () => {
    expect(findCaseConflicts(['a.py', 'b.py', 'A.py'])).toEqual([['a.py', 'A.py']]);
  });
});

describe('a layer', () => {
  const folder = (path: string, digest = 'b'.repeat(64)) => file(path, { digest, isObject: true, isLayer: true });
  const writeLayer = (...files: BundleFile[]): string => {
    const writer = new ManifestWriter('layer');
    for (const one of files) writer.add(one);
    return writer.finish();
  };

  it('is named by the folders that come from it', () => {
    const files = [file('a.js'), folder('node_modules/a'), folder('node_modules/b')];
    expect(parseManifest(formatManifest(files))).toEqual(files);
    expect(findLayer(files)).toEqual({ digest: 'b'.repeat(64), folders: ['node_modules/a', 'node_modules/b'] });
    expect(findLayer([file('a.js')])).toBeUndefined();
  });

  it('has its folders to itself, and is the only one', () => {
    expect(() => formatManifest([folder('a'), file('a-b'), file('a/b/c')])).toThrow('both a file and a folder');
    expect(() => formatManifest([folder('a'), folder('a/b')])).toThrow('both a file and a folder');
    expect(() => formatManifest([folder('a'), folder('b', 'c'.repeat(64))])).toThrow('several layers');
    expect(() => parseManifest(formatManifest([folder('a')]).replace('@', ''))).toThrow('is invalid');
  });

  it('can be larger than a bundle, but cannot refer to objects', () => {
    const large = writeLayer(file('a', { bytes: 2 ** 30 }));
    expect(parseManifest(large, 'layer')).toHaveLength(1);
    expect(() => parseManifest(large)).toThrow('more than 64 MiB');
    expect(() => writeLayer(file('a', { bytes: 2 ** 36 }))).toThrow('too large');
    expect(() => writeLayer(folder('a'))).toThrow('cannot refer to objects');
  });
});
