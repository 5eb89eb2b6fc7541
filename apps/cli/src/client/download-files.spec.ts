import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { Client } from './client.js';
import { downloadFiles } from './download-files.js';

const content = Buffer.alloc(1_000_000, 'das node');
const sha256 = createHash('sha256').update(content).digest('hex');
const isRoot = process.getuid?.() === 0 && process.platform === 'linux';

describe('the download of output files', () => {
  let url: string;
  let folder: string;
  /** For each request for the file, the position of the first requested byte. */
  let starts: number[];
  let paths: string[];
  let errors: string[];
  /** Number of bytes after which the first connection breaks. */
  let breakAfter: number;
  beforeEach(async () => {
    folder = createTestFolder();
    [starts, breakAfter, paths, errors] = [[], content.length, ['a.bin'], []];
    url = await startTestServer((request, response) => {
      const files = paths.map((path, item) => ({ item, path, bytes: content.length, sha256 }));
      if (!request.url?.startsWith('/v1/objects/')) return response.end(JSON.stringify({ files }));
      const from = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? '')?.[1]);
      starts.push(from);
      response.writeHead(206, { 'content-length': content.length - from });
      if (starts.length > 1 || breakAfter === content.length) return response.end(content.subarray(from));
      return response.write(content.subarray(from, breakAfter), () => response.destroy());
    });
  });
  const download = (overwrite = false) => {
    const client = new Client({ urls: [url], token: undefined }, new SystemClock());
    return downloadFiles({
      client,
      job: 'j',
      folder: '.',
      cwd: folder,
      overwrite,
      writeErr: (line) => errors.push(line),
      signal: new AbortController().signal,
    });
  };

  it('continues after the last byte if the connection breaks, and skips a complete file', async () => {
    breakAfter = content.length / 2;
    await download();
    expect(starts[0]).toBe(0);
    // The second request continues after the bytes that were saved. Their number varies, because the last bytes before the interruption can
    // be lost.
    expect(starts[1]).toBeGreaterThan(0);
    expect([starts.length, readFileSync(join(folder, 'a.bin')).equals(content)]).toEqual([2, true]);
    await download();
    expect([starts.length, readdirSync(folder)]).toEqual([2, ['a.bin']]);
  });

  it('accepts a name that begins with two dots, and no path outside of the folder', async () => {
    paths = ['..cache'];
    await download();
    expect(readdirSync(folder)).toEqual(['..cache']);
    paths = ['../cache'];
    await expect(download()).rejects.toThrow('invalid path');
  });

  it.each([
    '.git/hooks/pre-commit',
    'a/.GIT/config',
    '.git',
    '.g\u200cit/x',
    '.git. /x',
    'GIT~1/x',
    '.das/token',
    '%E9'.repeat(99),
  ])('refuses %j, also with --overwrite, and downloads the other files', async (path) => {
    paths = [path, '.gitignore'];
    expect(await download(true)).toMatchObject({ files: 1, refused: 1 });
    expect([readdirSync(folder), errors[0]]).toEqual([['.gitignore'], expect.stringContaining('was not downloaded')]);
  });

  it.each(['data/x', 'data/new/x', 'data', 'broken'])('follows no link on the way to %s', async (path) => {
    const outside = createTestFolder();
    symlinkSync(outside, join(folder, 'data'));
    symlinkSync(join(outside, 'missing'), join(folder, 'broken'));
    paths = ['a.bin', path];
    await expect(download(true)).rejects.toThrow('exit 1');
    expect([readdirSync(outside), starts, errors[0]]).toEqual([[], [], expect.stringContaining('is a link')]);
  });

  it('replaces a file with other content only with --overwrite', async () => {
    writeFileSync(join(folder, 'a.bin'), 'mine');
    paths = ['new', 'a.bin'];
    await expect(download()).rejects.toThrow('exit 1');
    expect([readFileSync(join(folder, 'a.bin'), 'utf8'), starts]).toEqual(['mine', []]);
    expect(errors[1]).toContain(`das files j --output-dir . --overwrite`);
    await download(true);
    expect(readFileSync(join(folder, 'a.bin')).equals(content)).toBe(true);
  });

  it('downloads nothing if a path is needed as a file and as a folder', async () => {
    mkdirSync(join(folder, 'mine'));
    for (paths of [['a', 'a/b'], ['a/b', 'a'], ['mine']]) await expect(download(true)).rejects.toThrow('exit 1');
    expect([readdirSync(folder), starts]).toEqual([['mine'], []]);
  });

  (isRoot ? it : it.skip)('leaves no part of a file if the local disk is full', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'das-download-test', folder]);
    try {
      await expect(download()).rejects.toThrow('no space left');
      expect(readdirSync(folder)).toEqual([]);
    } finally {
      execFileSync('umount', [folder]);
    }
  });
});
