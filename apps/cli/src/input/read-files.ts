import { readFile, readdir } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { decodeExactly, decodeFileName } from '@das/bundles';
import { UsageError } from '../core/parse.js';

/** Returns the text of a file that the user specified with an option. @throws UsageError if the file cannot be read. */
export const readFileText = async (path: string, shown: string, field: string): Promise<string> =>
  (await readFileBytes(path, shown, field)).toString('utf8');

/** Returns the bytes of a file that the user specified with an option. @throws UsageError if the file cannot be read. */
export function readFileBytes(path: string, shown: string, field: string): Promise<Buffer> {
  return readFile(path).catch(async (thrown: NodeJS.ErrnoException) => {
    const [raw] = await findRawPaths(path);
    if (raw !== undefined) return readFile(raw);
    throw createUnreadableFileError(shown, field, thrown);
  });
}

export function createUnreadableFileError(shown: string, field: string, { code }: NodeJS.ErrnoException): UsageError {
  const reason = code === 'ENOENT' ? `there is no file ${shown}` : `${shown} cannot be read (${code ?? 'unknown'})`;
  return new UsageError(reason, { field, expected: 'a readable file' });
}

/** The character that Node.js substitutes for bytes that are not UTF-8. */
const replacement = '\ufffd';

/**
 * Returns the paths that Node.js displays as `path` because their names are not UTF-8. Linux allows any bytes in names, and Node.js can
 * open such a file only by its bytes. Returns an empty list if `path` has no replaced bytes.
 */
export async function findRawPaths(path: string): Promise<Buffer[]> {
  if (!path.includes(replacement)) return [];
  const folder = dirname(path);
  const folders = folder.includes(replacement) ? await findRawPaths(folder) : [Buffer.from(folder)];
  const found = await Promise.all(folders.map((parent) => findEntries(parent, basename(path))));
  return found.flat();
}

/**
 * Returns the name of a file. `shown` is the name as Node.js displays it. If the path is not UTF-8, several files can have the same
 * `shown`, so the name is decoded from the bytes of the path.
 */
export const nameFile = (path: string | Buffer, shown: string): string =>
  typeof path === 'string' ? shown : decodeFileName(path).split('/').slice(-shown.split('/').length).join('/');

/** Returns `typed` with the bytes that Node.js has replaced in it. They come from `path`, which is the same file. */
export function withExactBytes(path: string | Buffer, typed: string): string {
  if (typeof path === 'string') return typed;
  const exact = decodeExactly(path).split('/');
  const names = typed.split('/');
  return names.map((name, at) => (name.includes(replacement) ? exact.at(at - names.length) : name)).join('/');
}

async function findEntries(folder: Buffer, name: string): Promise<Buffer[]> {
  const entries = await readdir(folder, { encoding: 'buffer' }).catch(() => []);
  const matching = entries.filter((entry) => entry.toString() === name);
  return matching.map((entry) => Buffer.concat([folder, Buffer.from('/'), entry]));
}
