import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { linkSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { secretBackupMark } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { Header, type HeaderData } from 'tar';
import { migrations } from '../database/migrations.js';
import { packArchive, readArchive } from './archive.js';

const facts = {
  migrations: migrations.map(({ name }) => name),
  version: '1.0.0',
  createdAt: 1,
  postgres: 17,
  schema: 'public',
  storage: 'postgres',
};
const list = (name: string, text = 'dump') => ({
  name,
  bytes: text.length,
  sha256: createHash('sha256').update(text).digest('hex'),
});

function entry(path: string, text = 'dump', more: HeaderData = {}): Buffer {
  const block = Buffer.alloc(512 + Math.ceil(text.length / 512) * 512);
  new Header({ path, size: text.length, type: 'File', ...more }).encode(block);
  block.write(text, 512);
  return block;
}
const manifest = (files = [list('database.dump')], more = {}) =>
  entry('manifest.json', JSON.stringify({ ...facts, files, ...more }));
const pack = (...entries: Buffer[]) => gzipSync(Buffer.concat([...entries, Buffer.alloc(1024)]));
const dump = entry('database.dump');
const good = pack(manifest(), dump);

function read(content: Buffer, folder?: string) {
  const file = join(createTestFolder(), 'backup.tar.gz');
  writeFileSync(file, content);
  return readArchive(file, folder);
}

it('unpacks the files of the manifest, also an empty one', async () => {
  const folder = createTestFolder();
  await read(pack(manifest([list('objects/a', ''), list('database.dump')]), entry('objects/a', ''), dump), folder);
  expect(readFileSync(join(folder, 'database.dump'), 'utf8')).toBe('dump');
  expect(readdirSync(join(folder, 'objects'))).toEqual(['a']);
});

it('packs objects that are hard links of each other as files', async () => {
  const folder = createTestFolder();
  const names = Array.from({ length: 50 }, (_, index) => `objects/${index}`);
  mkdirSync(join(folder, 'objects'));
  writeFileSync(join(folder, 'source'), 'dump');
  for (const name of names) linkSync(join(folder, 'source'), join(folder, name));
  await packArchive(join(folder, 'backup'), { folder, names }, facts);
  expect((await readArchive(join(folder, 'backup'))).files).toEqual(names.map((name) => list(name)));
});

it.each([
  ['home/token', true],
  ['objects/a', false],
])('marks a backup with %s as secret: %s, and tar reads it', async (name, isSecret) => {
  const folder = createTestFolder();
  const file = join(createTestFolder(), 'backup');
  mkdirSync(join(folder, dirname(name)));
  writeFileSync(join(folder, name), 'dump');
  await packArchive(file, { folder, names: [name] }, facts);
  expect(readFileSync(file, 'latin1').startsWith(secretBackupMark)).toBe(isSecret);
  expect(execFileSync('tar', ['xzOf', file, name], { encoding: 'utf8' })).toBe('dump');
  expect((await readArchive(file)).files).toEqual([list(name)]);
});

it('refuses a file that is truncated at any place', async () => {
  for (let bytes = 0; bytes < good.length; bytes += 1)
    await expect(read(good.subarray(0, bytes))).rejects.toThrow('is not an intact backup');
});

it.each<[string, Buffer, string]>([
  ['text', Buffer.from('hello, world'), 'incorrect header check'],
  ['another archive', pack(entry('README')), 'it has no manifest'],
  ['a huge manifest', pack(entry('manifest.json', '', { size: 2 ** 30 })), 'it has no manifest'],
  ['a foreign manifest', pack(entry('manifest.json', '{')), 'its manifest is not valid'],
  ['a changed file', pack(manifest(), entry('database.dump', 'damp')), 'its SHA-256 differs for database.dump'],
  ['a longer file', pack(manifest(), entry('database.dump', 'dumps')), 'differs from the manifest'],
  ['a missing file', pack(manifest()), 'it is incomplete'],
  ['a further file', pack(manifest(), dump, entry('../token')), '"../token" differs from the manifest'],
  ['a file after a block of zeros', pack(manifest(), dump, Buffer.alloc(512), dump), 'data outside of its files'],
  ['an entry of an unknown type', pack(manifest(), dump, entry('x', '', { type: 'SolarisACL' })), 'is no regular file'],
  ['endless padding', pack(manifest(), dump, Buffer.alloc(2 ** 22)), 'data outside of its files'],
  ...(['SymbolicLink', 'Link'] as const).map((type): [string, Buffer, string] => [
    `a ${type}`,
    pack(manifest([list('home/token', '')]), entry('home/token', '', { type, linkpath: '/etc/passwd' })),
    'is no regular file',
  ]),
])('refuses %s', (_, content, reason) => expect(read(content)).rejects.toThrow(reason));

it.each(['../token', '/etc/passwd', 'objects/../0', 'home/home.json', 'home/gossip/../x.keyring'])(
  'refuses the name %s, and writes nothing',
  async (name) => {
    const folder = createTestFolder();
    await expect(read(pack(manifest([list(name)]), entry(name)), folder)).rejects.toThrow('manifest is not valid');
    expect(readdirSync(folder)).toEqual([]);
  },
);

it('names the version that wrote unknown tables, whatever else its backup has', async () => {
  const newer = pack(manifest([list('new-file')], { version: '9.0.0', migrations: ['Other'] }));
  await expect(read(newer)).rejects.toMatchObject({ hint: expect.stringContaining('install version 9.0.0') });
});
