import { mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createTestFolder } from '@das/testing/folder';
import { cutFromPack, sha256 } from '@das/bundles';
import { type OutputFile, limits } from '@das/contracts';
import type { FilledRow } from '@das/executor-core';
import { parseJobId } from '@das/kernel';
import { collectFiles } from './collect-files.js';
import type { FileStorage } from './file-writer.js';

describe('the list of the files of a part', () => {
  let folder: string;
  let discarded: Set<string>;
  beforeEach(() => {
    folder = createTestFolder();
    discarded = new Set();
  });

  const write = (item: number, ...names: string[]): void => {
    mkdirSync(join(folder, 'output', `${item}`), { recursive: true });
    for (const name of names) writeFileSync(join(folder, 'output', `${item}`, name), '');
  };
  const getSource = () => ({
    folder,
    owner: undefined,
    job: parseJobId('j'),
    kind: 'map' as const,
    bytesMax: 1,
    onDiscarded: (path: string, reason: string) => void discarded.add(`${path} ${reason}`),
  });

  it('has one row for many items, and no row contains a failed item', async () => {
    for (let item = 250; item < 520; item++) write(item, 'a');
    const storage: FileStorage = { store: async () => ({ sha256: 'x', bytes: 0 }) };
    const done = [
      { from: 250, to: 400 },
      { from: 401, to: 520 },
    ];
    const rows = await collectFiles({ ...getSource(), done }, storage);
    expect(rows.map(({ row: { from, to, seq } }) => [from, to, seq])).toEqual([
      [250, 256, 0],
      [256, 400, 0],
      [401, 512, 0],
      [512, 520, 0],
    ]);
    const lines = rows.flatMap(({ chunks }) => Buffer.concat(chunks).toString().trim().split('\n'));
    expect(lines.length).toBe(269);
    expect(JSON.parse(lines[0]!)).toEqual({ item: 250, path: 'a', sha256: sha256(''), bytes: 0 });
  });

  it('names a pack for each small file, an object for a large one, and nothing for an empty one', async () => {
    const small = limits.packedFileBytesMax;
    const contents = [0, small + 1, ...Array<number>(17).fill(small), 1].map((bytes, item) =>
      Buffer.alloc(bytes, item),
    );
    for (const [item, content] of contents.entries()) {
      write(item);
      writeFileSync(join(folder, `output/${item}/a`), content);
    }
    const objects = new Map<string, Buffer>();
    const storage: FileStorage = {
      store: async (pieces) => {
        const content = await buffer(Readable.from(pieces));
        objects.set(sha256(content), content);
        return { sha256: sha256(content), bytes: content.length };
      },
    };
    const [row] = await collectFiles({ ...getSource(), bytesMax: Infinity, done: [{ from: 0, to: 20 }] }, storage);
    const lines = Buffer.concat(row!.chunks).toString().trim().split('\n');
    const [empty, large, ...packed] = lines.map((line) => JSON.parse(line) as Required<OutputFile>);
    expect([...objects.values()].map(({ length }) => length).sort((a, b) => a - b)).toEqual([
      small + 1,
      small + 1,
      16 * small,
    ]);
    expect(empty?.pack).toBeUndefined();
    expect(large?.pack).toBeUndefined();
    expect(objects.has(large!.sha256)).toBe(true);
    const read = packed.map((file) => sha256(cutFromPack(objects.get(file.pack.object)!, file)));
    expect(read).toEqual(contents.slice(2).map(sha256));
  });

  it('stores nothing of an item that exceeds the limit', async () => {
    write(0, 'a', 'large', 'sparse');
    truncateSync(join(folder, 'output/0/a'), 1);
    truncateSync(join(folder, 'output/0/large'), 100_000);
    truncateSync(join(folder, 'output/0/sparse'), 2 ** 30);
    let stored = 0;
    const storage: FileStorage = { store: async () => ({ sha256: 'x', bytes: stored++ }) };
    const collecting = collectFiles({ ...getSource(), bytesMax: 200_000, done: [{ from: 0, to: 1 }] }, storage);
    await expect(collecting).rejects.toThrow('item 1: wrote files of more than');
    expect(stored).toBe(0);
  });

  it('reports links and the files of split as discarded, but not the links to the bundle', async () => {
    write(0, 'a');
    symlinkSync('/code/tool', join(folder, 'output/0/tool'));
    symlinkSync('/files/0/b', join(folder, 'output/0/b'));
    const storage: FileStorage = { store: async () => ({ sha256: 'x', bytes: 0 }) };
    const source = { ...getSource(), codeFolder: '/code', done: [{ from: 0, to: 1 }] };
    for (const kind of ['map', 'split'] as const) await collectFiles({ ...source, kind }, storage);
    expect([...discarded]).toEqual(['b special', 'a step']);
  });

  it('is in the order of the items and names, although four files are stored at the same time', async () => {
    for (let item = 0; item < 6; item++) {
      write(item, 'a', 'b');
      for (const name of 'ab') truncateSync(join(folder, `output/${item}/${name}`), 100_000);
    }
    const waiting: Array<() => void> = [];
    let most = 0;
    const storage: FileStorage = {
      store: async () => {
        await new Promise<void>((resolve) => waiting.push(resolve));
        return { sha256: 'x', bytes: 0 };
      },
    };
    let rows: readonly FilledRow[] | undefined;
    const collecting = collectFiles({ ...getSource(), bytesMax: Infinity, done: [{ from: 0, to: 6 }] }, storage).then(
      (all) => (rows = all),
    );
    while (rows === undefined) {
      await new Promise(setImmediate);
      most = Math.max(most, waiting.length);
      // Complete the most recent of the waiting files first.
      if (waiting.length === 4 || most === 4) waiting.pop()?.();
    }
    await collecting;
    const lines = Buffer.concat([...(rows[0]?.chunks ?? [])]).toString();
    const names = lines
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as OutputFile)
      .map(({ item, path }) => `${item}${path}`);
    expect(most).toBe(4);
    expect(names.join(' ')).toBe('0a 0b 1a 1b 2a 2b 3a 3b 4a 4b 5a 5b');
  });
});
