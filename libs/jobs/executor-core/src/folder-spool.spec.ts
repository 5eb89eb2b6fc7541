// @tier ci
import { execFile } from 'node:child_process';
import { chmod, mkdtemp, readFile, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { listSyncs } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { headerBytes, rawBytesMax, toSpoolName } from './spool-file.js';
import { FolderSpool, tornFilesMax } from './folder-spool.js';

const run = promisify(execFile);
const name = toSpoolName('job/1/map:0-16/1');

let home: string;
let folder: string;
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'das-spool-'));
  folder = join(home, 'spool', 'node-1');
});
afterEach(() => rm(home, { recursive: true, force: true }));

describe('a spool in a folder', () => {
  const file = { head: '{"attempt":1}', raw: [Buffer.from('1\n'), Buffer.from('22\n')] };
  const path = (): string => join(folder, name);
  /** Returns whether a new spool can read the only file in the folder. Some damage is detected only when the file is read. */
  async function survives(): Promise<boolean> {
    const spool = new FolderSpool(folder);
    const { found, torn } = await spool.open();
    expect(found.length + torn.length).toBe(1);
    if (torn.length === 1) return false;
    return !('reason' in (await spool.read(name)));
  }

  /** Returns the names of the outputs that a restarted executor finds. */
  const findNames = async (): Promise<string[]> =>
    (await new FolderSpool(folder).open()).found.map((each) => each.name);
  const readRaw = async (spool: FolderSpool): Promise<string> =>
    Buffer.from(((await spool.read(name)) as { raw: Uint8Array }).raw).toString();

  it('returns an output unchanged, also after a restart', async () => {
    const spool = new FolderSpool(folder);
    expect(await spool.open()).toEqual({ found: [], torn: [] });
    const size = await spool.write(name, { head: '{"ü":1}', raw: [Buffer.from('one'), Buffer.from('two')] });
    expect(await spool.read(name)).toMatchObject({ head: '{"ü":1}' });
    expect(await readRaw(spool)).toBe('onetwo');
    const later = new FolderSpool(folder);
    expect((await later.open()).found).toEqual([{ name, head: '{"ü":1}', bytes: size }]);
    expect(await readRaw(later)).toBe('onetwo');
  });

  it('syncs an output before its rename, and the folder after it', async () => {
    const syncs = await listSyncs(folder, () => new FolderSpool(folder).write(name, file));
    expect(syncs).toEqual([{ file: `${name}.new`, bytes: (await stat(path())).size }, { folder: [name] }]);
  });

  it('stores an output without rows', async () => {
    const spool = new FolderSpool(folder);
    await spool.write(name, { head: '{}', raw: [] });
    expect(await readRaw(spool)).toBe('');
  });

  it('replaces the output of an existing name', async () => {
    const spool = new FolderSpool(folder);
    await spool.write(name, { head: '1', raw: [Buffer.from('a longer one')] });
    await spool.write(name, { head: '2', raw: [Buffer.from('x')] });
    expect(await spool.read(name)).toMatchObject({ head: '2' });
    expect(await findNames()).toEqual([name]);
  });

  it('removes an output, and ignores a second removal', async () => {
    const spool = new FolderSpool(folder);
    await spool.write(name, file);
    for (const _ of [1, 2]) await spool.remove(name);
    expect(await findNames()).toEqual([]);
    expect(await spool.read(name)).toEqual({ name, reason: 'the file is missing' });
  });

  it('does not return a damaged output, and still returns the others', async () => {
    const spool = new FolderSpool(folder);
    const other = toSpoolName('job/1/map:16-32/1');
    for (const each of [name, other]) await spool.write(each, file);
    await writeFile(path(), applyDamage(await readFile(path()), { at: headerBytes + file.head.length, flip: 1 }));
    expect(await spool.read(name)).toEqual({ name, reason: expect.any(String) });
    expect(await findNames()).toEqual([other]);
  });

  it('does not find files that were set aside', async () => {
    const spool = new FolderSpool(folder);
    await spool.write(name, { head: 'odd', raw: [] });
    for (const _ of [1, 2]) await spool.setAside(name);
    expect(await findNames()).toEqual([]);
  });

  it.each(['../x.out', 'a/b.out', '.out', 'x', 'x.out.new'])('rejects the name %s', async (odd) => {
    await expect(new FolderSpool(folder).write(odd, file)).rejects.toBeInstanceOf(RangeError);
  });

  it('is accessible only for its own user', async () => {
    const mask = process.umask(0);
    try {
      await new FolderSpool(folder).write(name, file);
    } finally {
      process.umask(mask);
    }
    expect((await stat(folder)).mode & 0o777).toBe(0o700);
    expect((await stat(path())).mode & 0o777).toBe(0o600);
  });

  it('detects a truncated file of any length', async () => {
    const spool = new FolderSpool(folder);
    const whole = await spool.write(name, file);
    expect(await survives()).toBe(true);
    for (let length = 0; length < whole; length += 1) {
      await spool.write(name, file);
      await truncate(path(), length);
      expect({ length, found: (await new FolderSpool(folder).open()).found }).toEqual({ length, found: [] });
      await rm(`${path()}.torn`);
    }
  });

  it('detects changed, added and missing bytes', async () => {
    const spool = new FolderSpool(folder);
    await spool.open();
    const damages = fc.oneof(
      fc.record({ at: fc.nat(), flip: fc.integer({ min: 1, max: 255 }) }),
      fc.record({ added: fc.uint8Array({ minLength: 1, maxLength: 9 }) }),
      fc.record({ cut: fc.integer({ min: 1, max: 400 }) }),
    );
    const files = fc.record({ head: fc.json(), raw: fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 4 }) });
    await fc.assert(
      fc.property(files, damages, async (written, damage) => {
        await spool.write(name, written);
        expect(await survives()).toBe(true);
        const bytes = await readFile(path());
        await writeFile(path(), applyDamage(bytes, damage));
        expect(await survives()).toBe(false);
        await rm(`${path()}.torn`);
      }),
      { numRuns: 60 },
    );
  });

  it('deletes incomplete files of an executor that was killed during a write', async () => {
    const spool = new FolderSpool(folder);
    await spool.write(name, file);
    await writeFile(join(folder, `${toSpoolName('job/1/map:16-32/1')}.new`), 'half of it');
    const others = ['notes.txt', 'notes.new', 'notes.torn'];
    for (const other of others) await writeFile(join(folder, other), 'a file from another program');
    for (let n = 0; n < tornFilesMax; n += 1) await writeFile(join(folder, toSpoolName(`job/1/x/${n}`) + '.torn'), '');
    expect((await new FolderSpool(folder).open()).found.map((found) => found.name)).toEqual([name]);
    expect((await readdir(folder)).filter((left) => !left.endsWith('.out.torn')).sort()).toEqual(
      [name, ...others].sort(),
    );
  });

  it('keeps a limited number of torn files for inspection', async () => {
    const spool = new FolderSpool(folder);
    await spool.open();
    for (let n = 0; n < tornFilesMax + 3; n += 1)
      await writeFile(join(folder, toSpoolName(`job/1/map:${n}-${n + 1}/1`)), 'x');
    expect((await spool.open()).torn).toHaveLength(tornFilesMax + 3);
    expect(await readdir(folder)).toHaveLength(tornFilesMax);
  });

  it('treats a folder with the name of a file as torn', async () => {
    await run('mkdir', ['-p', path()]);
    const { found, torn } = await new FolderSpool(folder).open();
    expect(found).toEqual([]);
    expect(torn.map((each) => each.name)).toEqual([name]);
  });

  it('rejects an output that would be too large to read', async () => {
    const raw = Array.from({ length: 129 }, () => new Uint8Array(rawBytesMax / 128));
    await expect(new FolderSpool(folder).write(name, { head: '{}', raw })).rejects.toThrow('does not fit a spool file');
    expect(await readdir(folder).catch(() => [])).toEqual([]);
  });

  it('reports a folder that cannot be created, leaves no file, and works again when the problem is solved', async () => {
    await writeFile(join(home, 'spool'), 'a file where its folder should be');
    const spool = new FolderSpool(folder);
    await expect(spool.write(name, file)).rejects.toMatchObject({ code: 'ENOTDIR' });
    await rm(join(home, 'spool'));
    expect(await spool.write(name, file)).toBe(headerBytes + file.head.length + 5);
  });

  it('reports a full disk, leaves no part of the output, and works again when there is space', async () => {
    needs('mount');
    await chmod(home, 0o700);
    await run('mkdir', ['-p', folder]);
    await run('mount', ['-t', 'tmpfs', '-o', 'size=256k,mode=0700', 'das-spool-test', folder]);
    try {
      const spool = new FolderSpool(folder);
      await spool.open();
      await writeFile(join(folder, 'other'), new Uint8Array(200 * 1024));
      const large = { head: '{}', raw: [new Uint8Array(100 * 1024)] };
      await expect(spool.write(name, large)).rejects.toMatchObject({ code: 'ENOSPC' });
      expect(await readdir(folder)).toEqual(['other']);
      await rm(join(folder, 'other'));
      await spool.write(name, large);
      expect(await survives()).toBe(true);
    } finally {
      await run('umount', [folder]);
    }
  });
});

type Damage = { at: number; flip: number } | { added: Uint8Array } | { cut: number };

function applyDamage(bytes: Buffer, damage: Damage): Buffer {
  if ('added' in damage) return Buffer.concat([bytes, damage.added]);
  if ('cut' in damage) return bytes.subarray(0, Math.max(bytes.length - damage.cut, 0));
  const at = damage.at % bytes.length;
  const changed = Buffer.from(bytes);
  changed[at] = changed[at]! ^ damage.flip;
  return changed;
}
