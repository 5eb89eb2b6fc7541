import { execFileSync } from 'node:child_process';
import { chmodSync, utimesSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { Readable } from 'node:stream';
import { sha256 } from '@das/bundles';
import type { ClusterClient } from '@das/api-client';
import { createTestFolder } from '@das/testing/folder';
import { UsageError } from '../core/parse.js';
import { toFileInput } from '../modes/mode.js';
import { JobFiles } from './file-items.js';
import { findFiles, formatSkipped, formatSkippedFile } from './find-files.js';
import { type Upload, openFiles, openInput } from './input.js';
import { listFiles } from './list-files.js';

describe('input from files', () => {
  let cwd: string;
  beforeEach(() => {
    cwd = createTestFolder();
    mkdirSync(join(cwd, 'data/sub'), { recursive: true });
    writeFileSync(join(cwd, 'data/b.txt'), 'beta\n');
    writeFileSync(join(cwd, 'data/a.txt'), 'älpha "quoted"\n');
    writeFileSync(join(cwd, 'data/sub/c.bin'), Buffer.from([0xff, 0x00, 0xfe]));
    writeFileSync(join(cwd, 'data/.hidden'), 'no');
    writeFileSync(join(cwd, 'one.txt'), 'x\ny\n');
  });

  const stdin = Readable.from([]) as never;
  const open = (...paths: string[]) =>
    openInput(paths, undefined, { cwd, env: {}, stdin: Readable.from([Buffer.from('1\n')]) });
  const readParts = async ({ list, parts: named }: Upload) => {
    const files = list && new JobFiles(list.files, list.option);
    const parts = list && files ? toFileInput(list, () => files.readLines()) : named;
    const storesAll = { call: async () => ({ sha256: [] }) } as unknown as ClusterClient;
    await files?.send(storesAll, new AbortController().signal);
    const texts: [string, string][] = [];
    for (const part of parts) texts.push([part.name, (await buffer(Readable.from(part.open()))).toString()]);
    return texts;
  };
  const readFileItems = async (...paths: string[]) => parseItems(await openFiles(paths, { cwd, stdin }));
  const listNames = async (upload: Upload) => (await parseItems(upload)).map(({ name }) => name);
  const parseItems = async (upload: Upload) => {
    const [[, text] = ['', '']] = await readParts(upload);
    return text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as { name: string });
  };

  const names = async (path: string) => (await findFiles(path, cwd, '--files')).files.map(({ name }) => name);

  it('contains one item for each file of a folder, sorted by name, with its place in a pack', async () => {
    const items = [
      { name: 'a.txt', bytes: 16, pack: { offset: 0 } },
      { name: 'b.txt', sha256: sha256(Buffer.from('beta\n')), pack: { offset: 16 } },
      { name: 'sub/c.bin', bytes: 3, pack: { offset: 21 } },
    ];
    expect(await readFileItems('data')).toMatchObject(items);
    expect(await readParts(await open('data'))).toEqual(await readParts(await openFiles(['data'], { cwd, stdin })));
  });

  it('contains the files that match a pattern, with names relative to its fixed part', async () =>
    expect((await readFileItems('data/**/*.txt')).map(({ name }) => name)).toEqual(['a.txt', 'b.txt']));

  it('contains the unchanged bytes of each file and of standard input, with its name', async () => {
    expect(await readParts(await open('one.txt', 'data/b*'))).toEqual([
      ['one.txt', 'x\ny\n'],
      ['data/b.txt', 'beta\n'],
    ]);
    expect(await readParts(await open('-'))).toEqual([['standard input', '1\n']]);
  });

  it('includes linked files and folders, and each file only once if links form a loop', async () => {
    symlinkSync('a.txt', join(cwd, 'data/link.txt'));
    symlinkSync('.', join(cwd, 'data/loop'));
    symlinkSync('..', join(cwd, 'data/sub/up'));
    mkdirSync(join(cwd, 'other'));
    writeFileSync(join(cwd, 'other/o.txt'), 'o');
    symlinkSync('../other', join(cwd, 'data/linked'));
    expect(await names('data')).toEqual(['a.txt', 'b.txt', 'link.txt', 'linked/o.txt', 'sub/c.bin']);
  });

  it.each([
    [['data/a*'], ['a.txt']],
    [['data/*.txt'], ['a.txt', 'b.txt']],
    [['data/a.txt'], ['data/a.txt']],
    [
      ['data/sub', 'x (copy)'],
      ['data/sub/c.bin', 'x (copy)/c (1).bin', 'x (copy)/c.bin'],
    ],
    [
      ['data/sub/*', 'data/sub/c.bin', 'one.txt'],
      ['data/sub/c.bin', 'one.txt'],
    ],
    [['x (copy)/?.bin'], ['c.bin']],
    [['x*/*(1).bin'], ['x (copy)/c (1).bin']],
  ])('has each file once, with a name that depends only on the arguments: %j', async (paths, expected) => {
    mkdirSync(join(cwd, 'x (copy)'));
    for (const name of ['c.bin', 'c (1).bin']) writeFileSync(join(cwd, 'x (copy)', name), '');
    expect((await readFileItems(...paths)).map(({ name }) => name)).toEqual(expected);
  });

  it('has complete paths as names if two files would have the same name', async () => {
    writeFileSync(join(cwd, 'data/one.txt'), '');
    const upload = await openFiles(['one.txt', '../one.txt'], { cwd: join(cwd, 'data'), stdin });
    expect(await listNames(upload)).toEqual([`${cwd.slice(1)}/data/one.txt`, `${cwd.slice(1)}/one.txt`]);
  });

  it.each([
    ['data\ndata/a.txt\ndata/sub\n', ['data/a.txt', 'one.txt']],
    ['data/sub\n', ['data/sub/c.bin', 'one.txt']],
  ])(
    'has the files of a folder from standard input only if the list does not select them: %j',
    async (list, expected) => {
      const upload = await openFiles(['-', 'one.txt'], { cwd, stdin: Readable.from([Buffer.from(list)]) });
      expect(await listNames(upload)).toEqual(expected);
    },
  );

  it.each(['data', 'data/*/*'])('prefers a folder to a link to it, and reports the link: %s', async (path) => {
    symlinkSync('sub', join(cwd, 'data/latest'));
    const { files, skipped } = await findFiles(path, cwd, '--files');
    expect(files.map(({ name }) => name).filter((name) => name.includes('/'))).toEqual(['sub/c.bin']);
    expect(skipped.map(formatSkippedFile)).toContainEqual(expect.stringMatching(/^latest.* \(same as sub.*\)$/));
  });

  it('contains the content of the files in a folder if it has a format', async () =>
    expect(await readParts(await openInput(['data/sub'], { format: 'csv' }, { cwd, env: {}, stdin }))).toEqual([
      ['data/sub/c.bin', expect.any(String)],
    ]));

  it('says when a file was modified, and whether it is executable', async () => {
    chmodSync(join(cwd, 'one.txt'), 0o744);
    utimesSync(join(cwd, 'one.txt'), 1_000, 1_000);
    expect(await readFileItems('one.txt')).toMatchObject([{ executable: true, modifiedMs: 1_000_000 }]);
  });

  it('says how to use hidden files, and does not report those that another argument names', async () => {
    expect(formatSkipped((await listFiles(['data'], { cwd }, '--files')).skipped)).toContain("'FOLDER/**/.*'");
    expect(formatSkipped([{ name: 'pipe', reason: 'irregular' }])).not.toContain('hidden');
    for (const folder of ['data', './data', join(cwd, 'data')]) {
      const { files, skipped } = await listFiles([folder, `${folder}/**/.*`], { cwd }, '--files');
      expect({ files: files.length, skipped }).toEqual({ files: 4, skipped: [] });
    }
  });

  it('reports skipped files', async () => {
    symlinkSync('nowhere', join(cwd, 'data/broken'));
    execFileSync('mkfifo', [join(cwd, 'data/pipe')]);
    mkdirSync(join(cwd, 'data/.git'));
    writeFileSync(join(cwd, 'data/.git/config'), '');
    expect((await findFiles('data', cwd, '--files')).skipped.map(formatSkippedFile)).toEqual([
      '.git (hidden)',
      '.hidden (hidden)',
      'broken (broken link)',
      'pipe (not a regular file)',
    ]);
    expect((await findFiles('data/*', cwd, '--files')).skipped.map(formatSkippedFile)).toEqual([
      '.git (hidden)',
      '.hidden (hidden)',
    ]);
  });

  it.each([
    ['data/*.{txt,bin}', ['a.txt', 'b.txt']],
    ['data/**/*.{txt,bin}', ['a.txt', 'b.txt', 'sub/c.bin']],
    ['data/.h*', ['.hidden']],
    ['data/[!a]*', ['b.txt']],
    ['./data/?.txt', ['a.txt', 'b.txt']],
  ])('matches the same files as a shell for %s', async (pattern, expected) =>
    expect(await names(pattern)).toEqual(expected),
  );

  it('may be a file whose name looks like a pattern or is not UTF-8', async () => {
    writeFileSync(join(cwd, 'x[1].txt'), 'pattern\n');
    writeFileSync(Buffer.concat([Buffer.from(`${cwd}/data/caf`), Buffer.of(0xe9)]), 'latin\n');
    expect(await readParts(await open('x[1].txt'))).toEqual([['x[1].txt', 'pattern\n']]);
    for (const path of ['data/caf\ufffd', 'data/caf*'])
      expect(await readParts(await open(path))).toEqual([['data/caf%E9', 'latin\n']]);
  });

  it('has a different name for each file, even if Node.js displays the same text for several names', async () => {
    for (const byte of [0xe8, 0xe9]) writeFileSync(Buffer.concat([Buffer.from(`${cwd}/data/`), Buffer.of(byte)]), '');
    const given = ['data', 'data/\ufffd'].map(async (path) =>
      (await findFiles(path, cwd, '--files')).files.map(({ name }) => name),
    );
    const [all, both] = await Promise.all(given);
    expect({ all, both: both?.sort() }).toEqual({ all: expect.arrayContaining(['%E8', '%E9']), both: ['%E8', '%E9'] });
  });

  it.each([[['n']], [['n/*']], [['n/\ufffd', 'n/\ufffd']]])(
    'skips no file that is not named in UTF-8: %j',
    async (given) => {
      mkdirSync(join(cwd, 'n'));
      for (const name of ['\xe8', '\xe9', '\xef\xbf\xbd']) writeFileSync(Buffer.from(`${cwd}/n/${name}`, 'latin1'), '');
      const { files, skipped } = await listFiles(given, { cwd }, '--files');
      expect({ files: files.length, skipped }).toEqual({ files: 3, skipped: [] });
    },
  );

  it('cannot be a pattern with a reversed range, and the error suggests the correct range', async () => {
    await expect(open('data/[z-a]*')).rejects.toMatchObject({ details: { hint: expect.stringContaining('a-z') } });
  });

  it('can be a list of paths from standard input, and a leading slash or .. is removed from the names of items', async () => {
    for (const end of ['\0', '\n']) {
      const names = Readable.from([Buffer.from([join(cwd, 'one.txt'), './data/../data/a.txt', ''].join(end))]) as never;
      const [[, text] = ['', '']] = await readParts(await openFiles(['-'], { cwd, stdin: names }));
      expect(text).toContain(`"name":"${cwd.slice(1)}/one.txt"`);
      expect(text).toContain('"name":"data/a.txt"');
    }
  });

  it('cannot be a path or pattern without files', async () => {
    await expect(open('nowhere')).rejects.toThrow(UsageError);
    await expect(open('data/*.nix')).rejects.toThrow('no file matches data/*.nix');
  });

  it('leads to errors that name the option that was used', async () => {
    await expect(open('data/*.nix')).rejects.toMatchObject({ details: { field: '--input' } });
    await expect(openFiles(['data/*.nix'], { cwd, stdin })).rejects.toMatchObject({
      details: { field: '--files' },
    });
    const uploads = { '--input': await open('data'), '--files': await openFiles(['data'], { cwd, stdin }) };
    rmSync(join(cwd, 'data/a.txt'));
    for (const [field, upload] of Object.entries(uploads))
      await expect(readParts(upload)).rejects.toMatchObject({ details: { field } });
  });

  it('leads to an error that names the file if the file disappears before it is sent', async () => {
    const upload = await open('one.txt');
    rmSync(join(cwd, 'one.txt'));
    await expect(readParts(upload)).rejects.toThrow('one.txt cannot be read (ENOENT)');
  });
});
