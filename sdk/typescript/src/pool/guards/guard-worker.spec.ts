// @isolated A guard changes `node:fs` and the working directory.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { guardWorker } from './guard-worker.js';

const first = process.cwd();
const home = fs.realpathSync(createTestFolder());
const code = fs.realpathSync(createTestFolder());
const { readdir, readdirSync, opendir, opendirSync } = fs;
const promises = { ...fs.promises };
let guards: ReturnType<typeof guardWorker>;

beforeAll(() => {
  for (const name of ['dist/complete', 'dist/partial']) fs.mkdirSync(join(code, name), { recursive: true });
  process.chdir(home);
  guards = guardWorker(
    { withheld: [], sandbox: { hasFiles: true, leftOut: ['dist/partial/*.js', 'lib/**/*.js'] } },
    code,
  );
});
afterAll(() => {
  Object.assign(fs, { readdir, readdirSync, opendir, opendirSync });
  Object.assign(fs.promises, { readdir: promises.readdir, opendir: promises.opendir });
  syncBuiltinESMExports();
  fs.chmodSync('.', 0o700);
  process.chdir(first);
});

describe('the worker of a sandboxed pool', () => {
  it('works in a read-only folder with links, if it could change the folder of its code', () => {
    expect(process.cwd().startsWith(home)).toBe(true);
    expect(fs.statSync('.').mode & 0o222).toBe(0);
    expect(fs.readdirSync('dist')).toEqual(['complete', 'partial']);
  });

  it.each([
    ['a folder that lacks modules', () => fs.readdirSync(join(code, 'dist/partial')), 'dist/partial/*.js'],
    ['a folder above it, recursively', () => fs.promises.readdir('dist', { recursive: true }), 'dist/partial/*.js'],
    ['a missing folder', () => fs.promises.opendir('lib/plugins'), 'lib/**/*.js'],
    ['the folder above a missing one', () => new Promise((_, reject) => fs.readdir('.', reject)), 'lib/**/*.js'],
  ])('cannot list %s', async (_, list, pattern) => {
    await expect(guards.differences.watch<unknown>(list)).rejects.toThrow(`include: ['${pattern}']`);
  });
});
