import { linkSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createTestFolder } from '@das/testing/folder';
import { type Program, resolveCommand } from '../program.js';
import { withIncludedFiles } from '../bundle-code.js';
import { withItemFiles } from './item-files.js';
import { toUpload } from './open-lists.js';

const key = `-----BEGIN PRIVATE KEY-----\n${'A'.repeat(64)}\n`;
let home: string;
let cwd: string;

function write(path: string, content = 'one two\n'): string {
  mkdirSync(dirname(join(cwd, path)), { recursive: true });
  writeFileSync(join(cwd, path), content);
  return join(cwd, path);
}

async function open(items: readonly unknown[], options: { sandbox?: true; read?: string[]; include?: string[] } = {}) {
  const io = { cwd, env: { HOME: home } };
  const command = resolveCommand('wc -w {}', [], {});
  const program: Program = { ...command, code: await withIncludedFiles(command.code, io, options) };
  const upload = toUpload('items', () => [items.map((item) => JSON.stringify(item))]);
  const notes: string[] = [];
  const work = await withItemFiles({ options, io, note: (note) => notes.push(note) }, { program, upload });
  return { sent: work.program.code.bundle?.files.map(({ path }) => path), notes };
}

beforeEach(() => {
  home = createTestFolder();
  cwd = join(home, 'project');
  write('a.txt');
});

describe('a sandbox job that the person has not chosen', () => {
  it('gets each file that a value names once, and a note counts them', async () => {
    write('in/b c.txt');
    write('other.txt');
    expect(await open(['a.txt', './a.txt', ['word', 'in/b c.txt'], '', 'a.txt/'])).toEqual({
      sent: ['a.txt', 'in/b c.txt'],
      notes: [expect.stringMatching(/gets the 2 files that its items name \(16 bytes.*--output-dir/)],
    });
  });

  it('keeps the files of --include, which may be credentials', async () => {
    write('server.key', key);
    expect(await open(['a.txt', 'server.key'], { include: ['server.key'] })).toEqual({
      sent: ['a.txt', 'server.key'],
      notes: [expect.stringContaining('gets the 1 file')],
    });
  });

  it.each<[string, () => unknown]>([
    ['a private key', () => write('item', key)],
    ['a secret setting', () => write('item', 'API_KEY=abc123\n')],
    ['a link into a place with keys', () => symlinkSync(write('../.ssh/config'), join(cwd, 'item'))],
    ['a hard link into a place with keys', () => linkSync(write('../.ssh/config'), join(cwd, 'item'))],
    ['a link to a hidden entry of the home', () => symlinkSync(write('../.tool/data'), join(cwd, 'item'))],
  ])('never gets %s', async (_, create) => {
    create();
    expect(await open(['item'])).toEqual({ notes: [expect.stringContaining('item can contain credentials')] });
  });

  it.each<[() => string, string]>([
    [() => (write('.pgpass'), '.pgpass'), 'can contain credentials'],
    [() => (write('.pgpass.bak'), '.pgpass.bak'), 'can contain credentials'],
    [() => write('b.txt'), 'is not a relative path'],
    [() => (write('../b.txt'), '../b.txt'), 'is not a relative path'],
    [() => (write('in/b.txt'), 'in'), 'add --include in'],
    [() => (write('e\u0301'), 'e\u0301'), 'would change the name'],
  ])('reports why it does not get an existing path (%#)', async (create, reason) => {
    expect(await open([create()])).toEqual({ notes: [expect.stringContaining(reason)] });
  });

  it('leaves the folders of --read to the nodes', async () => {
    expect(await open([write('data/b.txt')], { read: ['data'] })).toEqual({ notes: [] });
  });

  it('keeps the items of a pipe, which can be read only once', async () => {
    const lines = [['"a.txt"'], ['"word"']].values();
    const upload = { ...toUpload('pipe', () => lines), close: () => undefined };
    const context = { options: {}, io: { cwd, env: { HOME: home } }, note: () => undefined };
    const work = await withItemFiles(context, { program: resolveCommand('wc {}', [], {}), upload });
    expect(work.program.code.bundle?.files).toHaveLength(1);
    expect(await text(work.upload!.parts[0]!.open())).toBe('"a.txt"\n"word"\n');
  });
});

it('a job with --sandbox gets no file that an item names', async () => {
  expect(await open(['a.txt'], { sandbox: true })).toEqual({ notes: [] });
});
