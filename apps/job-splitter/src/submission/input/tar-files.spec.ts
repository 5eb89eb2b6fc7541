import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, symlinkSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { buffer } from 'node:stream/consumers';
import { sha256 as hash } from '@das/bundles';
import { createTestFolder } from '@das/testing/folder';
import { limits } from '@das/contracts';
import { InputSummary } from '@das/input';
import { FakeClock } from '@das/testing';
import { cutFiles, readFileItems } from './file-blocks.js';
import { isTar, readTarItems } from './tar-files.js';

const name = `${'long '.repeat(25)}é.txt`;

describe('a tar archive as input', () => {
  let folder: string;
  let stored: Map<string, Buffer>;
  /** Stores each object under its digest. */
  const objects = {
    store: async (bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) => {
      const content = await buffer(Readable.from(bytes));
      const sha256 = hash(content);
      stored.set(sha256, content);
      return { sha256, bytes: content.length };
    },
  };
  beforeEach(() => {
    stored = new Map();
    folder = createTestFolder();
    mkdirSync(join(folder, 'sub'));
    writeFileSync(join(folder, 'a.bin'), Buffer.alloc(300_000, 'ab'));
    writeFileSync(join(folder, 'sub', name), 'text');
    writeFileSync(join(folder, 'sub', 'empty'), '');
  });

  const pack = (...names: readonly string[]): Buffer => execFileSync('tar', ['c', '-C', folder, ...names]);
  async function read(archive: Uint8Array, failure?: Error, chunkBytes = 10_000) {
    async function* cut() {
      for (let at = 0; at < archive.length; at += chunkBytes) yield archive.subarray(at, at + chunkBytes);
      if (failure !== undefined) throw failure;
    }
    const found: Record<string, Buffer | undefined> = {};
    for await (const items of readTarItems(cut(), objects, new FakeClock()))
      for (const { name, object = '', pack: place, bytes } of items)
        found[name] = stored
          .get(place?.object ?? object)
          ?.subarray(place?.offset)
          .subarray(0, bytes);
    return found;
  }

  it('contains one item for each file, with its path', async () => {
    const archive = pack('./a.bin', 'sub');
    expect(isTar(archive)).toBe(true);
    expect(await read(archive)).toEqual({
      'a.bin': Buffer.alloc(300_000, 'ab'),
      [`sub/${name}`]: Buffer.from('text'),
      'sub/empty': Buffer.alloc(0),
    });
    // The small files share a pack.
    expect(stored.size).toBe(2);
  });

  it.each(['gnu', 'posix', 'ustar'])('keeps names apart that are not UTF-8: %s', async (format) => {
    const deep = `raw/${'d'.repeat(98)}`;
    mkdirSync(join(folder, deep), { recursive: true });
    for (const path of ['raw/\xe8', 'raw/\xe9', `${deep}/\xe9`])
      writeFileSync(Buffer.from(join(folder, path), 'latin1'), 'x');
    const found = await read(pack(`--format=${format}`, 'a.bin', 'raw'), undefined, 333);
    expect(Object.keys(found).sort()).toEqual(['a.bin', 'raw/%E8', 'raw/%E9', `${deep}/%E9`]);
  });

  it('keeps the time of a file, and whether it is executable', async () => {
    chmodSync(join(folder, 'a.bin'), 0o744);
    utimesSync(join(folder, 'a.bin'), 1_000, 1_000);
    const items = readTarItems(Readable.from([pack('a.bin')]), objects, new FakeClock());
    expect(await Readable.from(items).toArray()).toMatchObject([[{ executable: true, modifiedMs: 1_000_000 }]]);
  });

  it('is read only until the sample is complete', async () => {
    writeFileSync(join(folder, 'b.bin'), Buffer.alloc(300_000));
    const bytes = Readable.from([pack('a.bin', 'b.bin')]);
    const find = (names: readonly string[]) => Promise.resolve(names.map((sha256) => ({ sha256, bytes: 300_000 })));
    const items = readTarItems(bytes, objects, new FakeClock());
    let last = 0;
    for await (const blocks of cutFiles(items, { find } as never, { sample: 1 })) last = blocks.at(-1)?.to ?? last;
    expect({ last, storedSize: stored.size }).toEqual({ last: 1, storedSize: 1 });
  });

  it('is refused if it is incomplete or contains a link', async () => {
    symlinkSync('a.bin', join(folder, 'link'));
    await expect(read(pack('a.bin').subarray(0, 100_000))).rejects.toMatchObject({ code: 'INPUT_FORMAT' });
    await expect(read(pack('a.bin').subarray(0, 100_000))).rejects.toThrow('the archive is incomplete');
    await expect(read(pack('link'))).rejects.toThrow('link is not a regular file (SymbolicLink)');
  });

  it.each([512, 700, 10_000, 100_000])(
    'is refused if it ends between two files, or if data follows (%i)',
    async (bytes) => {
      const archive = pack('sub/empty', 'a.bin');
      await expect(read(archive.subarray(0, 512), undefined, bytes)).rejects.toThrow('the archive is incomplete');
      // GNU tar writes many zeros at the end of an archive. This test also uses the shortest valid end, which has 1024 bytes.
      const short = pack('sub/empty').subarray(0, 512 + 1024);
      expect(Object.keys(await read(short, undefined, bytes))).toEqual(['sub/empty']);
      for (const first of [short, pack('sub/empty')])
        await expect(read(Buffer.concat([first, pack('sub/empty')]), undefined, bytes)).rejects.toThrow(
          'other data follows',
        );
    },
  );

  it.each(['gnu', 'posix'])('is refused if it contains a sparse file (%s)', async (format) => {
    truncateSync(join(folder, 'a.bin'), 10_000_000);
    for (const names of [['a.bin'], ['sub', 'a.bin']])
      await expect(read(pack(`--format=${format}`, '--sparse', ...names))).rejects.toThrow('a.bin is a sparse file');
  });

  it('is not read further after it is refused', async () => {
    symlinkSync('a.bin', join(folder, 'link'));
    const bytes = Readable.from([pack('link', 'a.bin'), pack('a.bin')]);
    await expect(readTarItems(bytes, objects, new FakeClock()).next()).rejects.toThrow('link is not a regular file');
    await finished(bytes).catch(() => undefined);
    expect(bytes.destroyed).toBe(true);
  });

  it('is refused if it is compressed', async () => {
    const bytes = Readable.from([execFileSync('tar', ['cz', '-C', folder, 'sub'])]);
    const items = readFileItems(
      Readable.from([{ name: 'input', bytes }]),
      new InputSummary(),
      objects as never,
      new FakeClock(),
    );
    await expect(items.next()).rejects.toMatchObject({
      message: 'the input is neither text nor a tar archive',
      details: { hint: 'create the archive with tar c, not with tar cz' },
    });
  });

  it('yields empty lists while a large file arrives', async () => {
    const clock = new FakeClock();
    let finish = (): void => undefined;
    const store = () =>
      new Promise<{ sha256: string; bytes: number }>((resolve) => {
        finish = () => resolve({ sha256: '0'.repeat(64), bytes: 0 });
        setImmediate(() => clock.advance(limits.uploadTouchMs));
      });
    const items = readTarItems(Readable.from([pack('a.bin')]), { store }, clock);
    expect((await items.next()).value).toEqual([]);
    finish();
    expect((await items.next()).value).toMatchObject([{ name: 'a.bin' }]);
    await items.return();
  });

  it('fails if the upload fails while the previous file is stored', async () => {
    writeFileSync(join(folder, 'b.bin'), Buffer.alloc(300_000));
    const failure = new Error('the connection was closed');
    const { promise: failed, resolve: fail } = Promise.withResolvers<void>();
    async function* cut() {
      yield pack('a.bin', 'b.bin').subarray(0, 512 * (1 + Math.ceil(300_000 / 512) + 1));
      await failed;
      throw failure;
    }
    const store = async (bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) => {
      const result = await objects.store(bytes);
      fail();
      await new Promise(setImmediate);
      return result;
    };
    const items = readTarItems(cut(), { store }, new FakeClock());
    await expect(items.next().then(() => items.next())).rejects.toBe(failure);
  });

  it('fails with the error of the upload, also in the middle of a file', async () => {
    const failure = new Error('the connection was closed');
    await expect(read(pack('a.bin').subarray(0, 100_000), failure)).rejects.toBe(failure);
    await expect(read(pack('sub'), failure)).rejects.toBe(failure);
  });
});
