import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { createTestFolder } from '@das/testing/folder';
import type { UsageError } from '../core/parse.js';
import { openFileRows } from './file-rows.js';
import { openFileScope } from './named-files.js';

const root = realpathSync(createTestFolder());
const at = (path: string): string => join(root, path);
beforeAll(() => {
  for (const path of [
    '.ssh/id',
    '.netrc',
    'lab/a',
    'work/b',
    'work/.env',
    'work/.das/token',
    'other/c',
    'home/token',
  ]) {
    mkdirSync(dirname(at(path)), { recursive: true, mode: 0o700 });
    writeFileSync(at(path), '');
  }
  symlinkSync(at('other/c'), at('lab/link'));
  symlinkSync(at('.ssh'), at('lab/keys'));
});

async function open(file: string, read: string[] = []): Promise<unknown> {
  const io = { cwd: at('work'), env: { HOME: root, DAS_HOME: at('home') } };
  const parts = [{ name: at('lab/table'), open: () => Readable.from([Buffer.from(`${JSON.stringify({ file })}\n`)]) }];
  const upload = { input: { format: 'ndjson' as const }, parts, skipped: [] };
  return openFileRows(upload, ['file'], io.cwd, await openFileScope({ read }, io));
}

describe('a file that a table names', () => {
  it.each(['a', '../work/b'])('can be %s', (file) => expect(open(file)).resolves.toBeDefined());

  it.each(['../other/c', at('other/c'), 'link', '../work/.env', '../.netrc'])(
    'can be %s only with the option of the hint',
    async (file) => {
      const error = (await open(file).catch((thrown: unknown) => thrown)) as UsageError;
      const [, path] = /--read (\S+)$/.exec(error.details.hint ?? '') ?? [];
      await expect(open(file, [path ?? 'none'])).resolves.toBeDefined();
    },
  );

  it.each(['../.ssh/id', 'keys/id', '../work/.das/token', '../home/token'])('can never be %s', (file) =>
    expect(open(file, [root, at('.ssh'), at('work/.das')])).rejects.toThrow('is never sent'),
  );
});
