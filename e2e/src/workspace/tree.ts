import { createHash } from 'node:crypto';
import { lstatSync, readFileSync, readdirSync, readlinkSync } from 'node:fs';

/** A longer file is compared by its digest, so that the message of a failure stays readable (bytes). */
const maxShownBytes = 200;

/** Latin-1 has one character for each byte, so it keeps names that are not UTF-8. */
const encoding = 'latin1';

function describeEntry(path: Buffer): string {
  const stats = lstatSync(path);
  if (stats.isSymbolicLink()) return `link to ${readlinkSync(path, encoding)}`;
  const mode = (stats.mode & 0o777).toString(8);
  if (!stats.isFile()) return `${stats.isDirectory() ? 'folder' : 'special file'} ${mode}`;
  const bytes = readFileSync(path);
  const content =
    bytes.length > maxShownBytes ? createHash('sha256').update(bytes).digest('hex') : bytes.toString(encoding);
  return `file ${mode} ${content}`;
}

/** Returns the kind, the mode and the content of everything below `root`, by relative path. It does not enter an `ignored` path. */
export function readTree(root: string, ignored: RegExp): Record<string, string> {
  const locate = (path: string): Buffer => Buffer.concat([Buffer.from(`${root}/`), Buffer.from(path, encoding)]);
  const list = (prefix: string): string[] =>
    readdirSync(locate(prefix), { encoding, withFileTypes: true })
      .filter(({ name }) => !ignored.test(prefix + name))
      .flatMap((entry) => [prefix + entry.name, ...(entry.isDirectory() ? list(`${prefix}${entry.name}/`) : [])]);
  return Object.fromEntries(list('').map((path) => [path, describeEntry(locate(path))]));
}
