import { execFileSync } from 'node:child_process';
import { chmod, link, mkdir, readFile, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type ZipOptions, zipSync } from 'fflate';
import { Header, create } from 'tar';
import { createTestFolder } from '@das/testing/folder';
import { type Bundle, createBundle, encodeBundle } from '../bundle.js';
import { InvalidBundleError } from '../core/manifest.js';
import { readBundle } from '../folder/read-bundle.js';
import { listFolder } from '../folder/read-folder.js';
import { findArchiveKind, readArchive } from './read-archive.js';

const unix = (mode: number): ZipOptions => ({ os: 3, attrs: (mode << 16) >>> 0 });
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const entry = (path: string, data: string, overrides: object = {}): Buffer => {
  const header = new Header({ path, mode: 0o644, size: data.length, type: 'File', mtime: new Date(0), ...overrides });
  const head = Buffer.alloc(512);
  header.encode(head, 0);
  return Buffer.concat([head, Buffer.from(data), Buffer.alloc((512 - (data.length % 512)) % 512)]);
};
const createTar = (...entries: Buffer[]): Buffer => Buffer.concat([...entries, Buffer.alloc(1024)]);

/**
 * The three files below must have this digest in every format and on every machine. The digest was computed independently, with Python's
 * hashlib and the description of the format.
 */
const golden = 'a7e316806f4628e97807a092790ca83b4c4b1da8ff66fd700a04f51e66669dc1';

describe('the digest of a bundle', () => {
  let folder: string;
  beforeEach(async () => {
    folder = createTestFolder();
    await mkdir(join(folder, 'lib'));
    await writeFile(join(folder, 'main.py'), 'import lib.größe\n');
    await writeFile(join(folder, 'lib', 'größe.py'), 'x = 1\n');
    await writeFile(join(folder, 'tool.sh'), '#!/bin/sh\n');
    await chmod(join(folder, 'tool.sh'), 0o755);
  });
  const readTestFolder = async (): Promise<Bundle> => readBundle(await listFolder(folder));

  it('is the same for a folder, a tar, a compressed tar, a zip and an encoded bundle, with any order and file times', async () => {
    const bundle = await readTestFolder();
    expect(bundle.digest).toBe(golden);
    await utimes(join(folder, 'main.py'), 1, 1);
    const names = ['tool.sh', 'main.py', 'lib'];
    await create({ cwd: folder, file: join(folder, 'a.tar') }, names);
    await create({ cwd: folder, file: join(folder, 'a.tgz'), gzip: true, portable: true, prefix: './' }, names);
    const gnu = execFileSync('tar', ['-C', folder, '-cz', '--exclude=*.tar', '--exclude=*.tgz', '.']);
    const zip = zipSync({
      'tool.sh': [bytes('#!/bin/sh\n'), unix(0o100755)],
      'lib/größe.py': [bytes('x = 1\n'), { level: 0 }],
      'lib/': bytes(''),
      'main.py': bytes('import lib.größe\n'),
    });
    const archives = [zip, gnu, Buffer.concat([...encodeBundle(bundle)])];
    for (const name of ['a.tar', 'a.tgz']) archives.push(await readFile(join(folder, name)));
    for (const archive of archives) expect((await readArchive(archive)).digest).toBe(golden);
  });

  it('changes if the name, the mode or a byte of a file changes', async () => {
    const file = { path: 'a', executable: false, data: bytes('1') };
    const variants = [file, { ...file, path: 'b' }, { ...file, executable: true }, { ...file, data: bytes('2') }];
    expect(new Set(variants.map((variant) => createBundle([variant]).digest)).size).toBe(4);
  });

  it('is the same for both Unicode forms of an accent', () => {
    const [composed, decomposed] = ['gr\u00f6\u00dfe', 'gro\u0308\u00dfe'].map((path) =>
      createBundle([{ path, executable: false, data: bytes('1') }]),
    );
    expect(composed?.digest).toBe(decomposed?.digest);
  });

  it('follows links to files inside the folder, and rejects other links', async () => {
    await symlink('../main.py', join(folder, 'lib', 'again.py'));
    await link(join(folder, 'main.py'), join(folder, 'hard.py'));
    await create({ cwd: folder, file: join(folder, 'a.tar') }, ['main.py', 'hard.py', 'lib']);
    const { files } = await readArchive(await readFile(join(folder, 'a.tar')));
    expect(files.map(({ path }) => path)).toEqual(['hard.py', 'lib/again.py', 'lib/größe.py', 'main.py']);
    expect((await readTestFolder()).files.map(({ path }) => path)).toContain('lib/again.py');
    await symlink('/etc/passwd', join(folder, 'secret'));
    await expect(readTestFolder()).rejects.toThrow('the link "secret" points outside the folder');
    await writeFile(join(folder, '.dasignore'), 'secret\n');
    expect((await readTestFolder()).files.map(({ path }) => path)).not.toContain('.dasignore');
  });

  it('is refused if its .dasignore cannot be read, because that file can exclude secrets', async () => {
    await mkdir(join(folder, '.dasignore'));
    await expect(readTestFolder()).rejects.toThrow('EISDIR');
  });

  it('excludes files that match .dasignore, and generated files', async () => {
    await mkdir(join(folder, '__pycache__'));
    await writeFile(join(folder, '__pycache__', 'x.pyc'), '');
    await mkdir(join(folder, 'venv'));
    await writeFile(join(folder, 'venv', 'kept.py'), '');
    await writeFile(join(folder, '.dasignore'), 'lib/\n!venv\n*.sh\n');
    expect((await readTestFolder()).files.map(({ path }) => path)).toEqual(['main.py', 'venv/kept.py']);
  });
});

describe('an archive', () => {
  it.each([
    ['a file outside the bundle', createTar(entry('../x.py', 'a')), 'leaves the bundle'],
    ['an absolute path', createTar(entry('/x.py', 'a')), 'absolute'],
    ['a device', createTar(entry('x', '', { type: 'CharacterDevice' })), 'is not a regular file (CharacterDevice)'],
    ['a pipe', createTar(entry('x', '', { type: 'FIFO' })), 'is not a regular file'],
    ['the same path twice', createTar(entry('x', 'a'), entry('./x', 'b')), 'twice'],
    [
      'a link out of the bundle',
      createTar(entry('x', '', { type: 'SymbolicLink', linkpath: '../../etc' })),
      'points outside',
    ],
    [
      'a link to a missing file',
      createTar(entry('x', '', { type: 'SymbolicLink', linkpath: 'y' })),
      'not point to a file',
    ],
    [
      'a block of zeros between files',
      createTar(entry('x', 'a'), Buffer.alloc(512), entry('y', 'b')),
      'block of zeros',
    ],
    ['endless padding', gzipSync(createTar(entry('x', 'a'), Buffer.alloc(2 ** 24))), 'too much data follows'],
    [
      'endless headers',
      gzipSync(Buffer.alloc(2 ** 23, entry('x', '', { type: 'GlobalExtendedHeader' }))),
      'the headers of',
    ],
    ['two layers of gzip', gzipSync(gzipSync(createTar(entry('x', 'a')))), 'compressed data'],
    ['too many bytes', createTar(entry('x', '', { size: 65 * 1024 * 1024 })), '64 MiB'],
    ['a zip file outside the bundle', zipSync({ '../x': bytes('') }), 'leaves the bundle'],
    ['a zip link out of the bundle', zipSync({ x: [bytes('/etc/passwd'), unix(0o120777)] }), 'points outside'],
    ['a zip device', zipSync({ x: [bytes(''), unix(0o020666)] }), 'is not a regular file'],
    ['a damaged zip', zipSync({ x: bytes('abc'.repeat(100)) }).subarray(0, 60), 'cannot be read'],
    [
      'a link whose target is not a path',
      zipSync({ x: [bytes('a/'.repeat(3_000)), unix(0o120777)] }),
      'not a valid path',
    ],
    ['no entries', zipSync({}), 'no files'],
    ['text', bytes('def map(item): return item\n'.repeat(30)), 'not an archive'],
    ['a damaged tgz', gzipSync(Buffer.alloc(9_000, 'x')).subarray(0, 30), 'the archive cannot be read'],
  ])('with %s is rejected', async (_, archive, reason) => {
    await expect(readArchive(archive)).rejects.toThrow(reason);
  });

  it('is rejected if several entries refer to the same compressed bytes', async () => {
    const zip = Buffer.from(zipSync({ x: new Uint8Array(100_000) }));
    const at = zip.indexOf('PK\x01\x02');
    const end = zip.indexOf('PK\x05\x06');
    const entries = Array.from('abcdefgh', (name) => {
      const copy = Buffer.from(zip.subarray(at, end));
      copy.write(name, 46);
      return copy;
    });
    zip.writeUInt16LE(entries.length, end + 10);
    const archive = Buffer.concat([zip.subarray(0, at), ...entries, zip.subarray(end)]);
    await expect(readArchive(archive)).rejects.toThrow('overlap');
  });

  it('is rejected before it is unpacked if it is a decompression bomb', async () => {
    const bomb = gzipSync(Buffer.concat([entry('x', '', { size: 2 ** 30 }), Buffer.alloc(2 ** 25)]));
    await expect(readArchive(bomb)).rejects.toThrow('64 MiB');
    const understated = zipSync({ x: new Uint8Array(2 ** 20) });
    const at = Buffer.from(understated).indexOf(Buffer.from([0x50, 0x4b, 1, 2]));
    Buffer.from(understated.buffer).writeUInt32LE(10, at + 24);
    await expect(readArchive(understated)).rejects.toThrow('is damaged');
  });

  it('is read at any compression ratio', async () => {
    const { contents } = await readArchive(gzipSync(createTar(entry('x', '\0'.repeat(2 ** 24)))));
    expect(contents[0]?.length).toBe(2 ** 24);
  });

  it('is read or rejected, whichever byte of a zip is damaged', async () => {
    const zip = zipSync({ a: bytes('abc'.repeat(9)), b: [bytes('b'), { level: 0 }] });
    for (const at of zip.keys())
      for (const value of [0, 0x7f, 0xff])
        await readArchive(zip.with(at, value)).then(
          ({ contents }) => expect(['', 'b', 'abc'.repeat(9)]).toContain(Buffer.from(contents[0]!).toString()),
          (error: unknown) => expect(error).toBeInstanceOf(InvalidBundleError),
        );
  });

  it('is detected from its first bytes', () => {
    expect(findArchiveKind(bytes('PKs are fine in a script'))).toBeUndefined();
    expect(findArchiveKind(zipSync({ x: bytes('') }))).toBe('zip');
  });
});

describe('names that are not UTF-8', () => {
  const readNames = async (archive: Uint8Array) => (await readArchive(archive)).files.map(({ path }) => path).sort();

  it.each(['-c', '-cz', '-cHposix'])(
    'stay different in an archive of tar %s, also as the target of a link',
    async (flags) => {
      const folder = createTestFolder();
      for (const name of ['\xe8', '\xe9']) await writeFile(Buffer.from(`${folder}/${name}`, 'latin1'), '');
      await symlink(Buffer.of(0xe9), join(folder, 'link'));
      expect(await readNames(execFileSync('tar', ['-C', folder, flags, '.']))).toEqual(['%E8', '%E9', 'link']);
    },
  );

  it('stay different in a zip archive', async () => {
    const zip = Buffer.from(zipSync({ latin1: bytes(''), latin2: bytes('') })).toString('latin1');
    const changed = zip.replaceAll('latin1', 'latin\xe8').replaceAll('latin2', 'latin\xe9');
    expect(await readNames(Buffer.from(changed, 'latin1'))).toEqual(['latin%E8', 'latin%E9']);
  });
});
