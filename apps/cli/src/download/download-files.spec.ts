// @tier ci
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { ClusterClient } from '@das/api-client';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { needs } from '@das/testing/run';
import { formatErrorAsText } from '../errors.js';
import { downloadFiles } from './download-files.js';

const content = Buffer.alloc(1_000_000, 'das node');
const sha256 = createHash('sha256').update(content).digest('hex');

describe('the download of output files', () => {
  let url: string;
  let folder: string;
  /** For each request for the file, the position of the first requested byte. */
  let starts: number[];
  let paths: string[];
  let errors: string[];
  let sent: Buffer;
  /** Number of bytes after which the first connection breaks. */
  let breakAfter: number;
  beforeEach(async () => {
    folder = createTestFolder();
    starts = [];
    breakAfter = content.length;
    paths = ['a.bin'];
    errors = [];
    sent = content;
    url = await startTestServer((request, response) => {
      const files = paths.map((path, item) => ({ item, path, bytes: content.length, sha256, executable: true }));
      if (!request.url?.startsWith('/v1/objects/')) return response.end(JSON.stringify({ files }));
      const from = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? '')?.[1]);
      starts.push(from);
      response.writeHead(206, { 'content-length': content.length - from });
      if (starts.length > 1 || breakAfter === content.length) return response.end(sent.subarray(from));
      return response.write(sent.subarray(from, breakAfter), () => response.destroy());
    });
  });
  const download = (overwrite = false) => {
    const client = new ClusterClient({ urls: [url], token: undefined }, new SystemClock());
    return downloadFiles({
      client,
      job: 'j',
      folder: '.',
      cwd: folder,
      overwrite,
      reportError: (error) => errors.push(...formatErrorAsText(error)),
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
    expect(starts.length).toBe(2);
    expect(readFileSync(join(folder, 'a.bin')).equals(content)).toBe(true);
    await download();
    expect(starts.length).toBe(2);
    expect(readdirSync(folder)).toEqual(['a.bin']);
  });

  it('saves no file whose bytes have another digest, and begins again in the next download', async () => {
    sent = Buffer.from(content).fill('!', 7, 8);
    await expect(download()).rejects.toThrow('the download of a.bin was damaged');
    expect(readdirSync(folder)).toEqual([]);
    sent = content;
    await download();
    expect(starts).toEqual([0, 0]);
    expect(readFileSync(join(folder, 'a.bin')).equals(content)).toBe(true);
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
    '.hg/hgrc',
    '.ssh/authorized_keys',
    '%E9'.repeat(99),
  ])('refuses %j, also with --overwrite, and downloads the other files', async (path) => {
    paths = [path, '.gitignore'];
    expect(await download(true)).toMatchObject({ files: 1, refused: 1 });
    expect(readdirSync(folder)).toEqual(['.gitignore']);
    expect(errors[0]).toEqual(expect.stringContaining('was not downloaded'));
  });

  it.each([
    [['HEAD', 'config', 'objects/x', 'refs/x'], 'refs/x'],
    [['a/Refs/x', 'a/head'], 'a/head'],
    [['a/HEAD', 'a/commondir'], 'a/commondir'],
  ])('does not let %j become a bare Git repository, whose settings can run programs', async (all, refused) => {
    paths = all;
    expect(await download(true)).toMatchObject({ refused: 1 });
    expect(existsSync(join(folder, refused))).toBe(false);
    expect(errors).toEqual([expect.stringContaining('Git repository')]);
  });

  it('neither completes nor changes a bare Git repository that is on the disk', async () => {
    mkdirSync(join(folder, 'half/refs'), { recursive: true });
    mkdirSync(join(folder, 'backup/refs'), { recursive: true });
    writeFileSync(join(folder, 'backup/HEAD'), '');
    paths = ['half/HEAD', 'backup/hooks/post-receive', 'HEAD', 'other/refs/x'];
    expect(await download(true)).toMatchObject({ files: 2, refused: 2 });
  });

  it('respects the umask for an executable file', async () => {
    const umask = process.umask(0o077);
    paths = ['private/tool'];
    await download().finally(() => process.umask(umask));
    expect(statSync(join(folder, 'private/tool')).mode & 0o777).toBe(0o700);
  });

  it.each(['data/x', 'data/new/x', 'data', 'broken'])('follows no link on the way to %s', async (path) => {
    const outside = createTestFolder();
    symlinkSync(outside, join(folder, 'data'));
    symlinkSync(join(outside, 'missing'), join(folder, 'broken'));
    paths = ['a.bin', path];
    await expect(download(true)).rejects.toThrow('exit 1');
    expect(readdirSync(outside)).toEqual([]);
    expect(starts).toEqual([]);
    expect(errors[0]).toEqual(expect.stringContaining('is a link'));
  });

  it('replaces a file with other content only with --overwrite', async () => {
    writeFileSync(join(folder, 'a.bin'), 'mine');
    paths = ['new', 'a.bin'];
    await expect(download()).rejects.toThrow('exit 1');
    expect(readFileSync(join(folder, 'a.bin'), 'utf8')).toBe('mine');
    expect(starts).toEqual([]);
    expect(errors[1]).toContain(`das files j --output-dir . --overwrite`);
    await download(true);
    expect(readFileSync(join(folder, 'a.bin')).equals(content)).toBe(true);
  });

  it('downloads nothing if a path is needed as a file and as a folder', async () => {
    mkdirSync(join(folder, 'mine'));
    for (paths of [['a', 'a/b'], ['a/b', 'a'], ['mine']]) await expect(download(true)).rejects.toThrow('exit 1');
    expect(readdirSync(folder)).toEqual(['mine']);
    expect(starts).toEqual([]);
  });

  it('leaves no part of a file if the local disk is full', async () => {
    needs('mount');
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'das-download-test', folder]);
    try {
      await expect(download()).rejects.toThrow('no space left');
      expect(readdirSync(folder)).toEqual([]);
    } finally {
      execFileSync('umount', [folder]);
    }
  });
});
