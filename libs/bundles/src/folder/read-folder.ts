import { readFile, readdir, realpath, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { Ignore } from 'ignore';
import type { InputFile } from '../bundle.js';
import { InvalidBundleError, checkBytes, checkCount, quotePath } from '../core/manifest.js';
import { isOutside } from '../file-name.js';
import { ignoreFile, parseIgnoreFile } from './rules.js';

/** Maximum depth of folders. Deeper files have paths that are too long for a bundle. */
const depthMax = 64;
/** Maximum number of files and folders, including ignored ones. If there are more, the user has probably specified the wrong folder. */
const namesMax = 100_000;

/** A file for a bundle: its path in the bundle and its path on disk. */
export interface FoundFile {
  readonly path: string;
  readonly full: string;
}

/**
 * Lists the files of a folder in any order. Omits the files that its {@link ignoreFile} excludes. Calls `onIgnored` with the
 * path of each excluded file or folder.
 * @throws InvalidBundleError; file system errors.
 */
export async function listFolder(root: string, onIgnored?: (path: string) => void): Promise<FoundFile[]> {
  const text = await readFile(join(root, ignoreFile), 'utf8').catch(() => undefined);
  const walk = new Walk(root, await realpath(root), parseIgnoreFile(text), onIgnored);
  await walk.readFolder('', 0);
  return walk.found;
}

class Walk {
  readonly found: FoundFile[] = [];
  #names = 0;

  constructor(
    private readonly root: string,
    private readonly real: string,
    private readonly rules: Ignore,
    private readonly onIgnored?: (path: string) => void,
  ) {}

  async readFolder(below: string, depth: number): Promise<void> {
    if (depth > depthMax) throw new InvalidBundleError(`${quotePath(below)} is nested too deeply`);
    for (const entry of await readdir(join(this.root, below), { withFileTypes: true })) {
      if ((this.#names += 1) > namesMax)
        throw new InvalidBundleError(`${this.root} has more than ${namesMax} names`, 'a smaller folder');
      const path = below === '' ? entry.name : `${below}/${entry.name}`;
      if (this.rules.ignores(entry.isDirectory() ? `${path}/` : path)) this.onIgnored?.(path);
      else if (entry.isDirectory()) await this.readFolder(path, depth + 1);
      else if (entry.isSymbolicLink()) await this.#link(path);
      else if (entry.isFile()) this.#add(path);
      else
        throw new InvalidBundleError(
          `${quotePath(path)} is not a regular file (but a device, pipe or socket)`,
          fileOrExclude,
        );
    }
  }

  async #link(path: string): Promise<void> {
    const target = await realpath(join(this.root, path)).catch(() => undefined);
    if (target === undefined)
      throw new InvalidBundleError(`the link ${quotePath(path)} points to a missing file`, fileOrExclude);
    const inside = relative(this.real, target);
    if (isOutside(inside))
      throw new InvalidBundleError(`the link ${quotePath(path)} points outside the folder`, fileOrExclude);
    if (!(await stat(target)).isFile())
      throw new InvalidBundleError(`the link ${quotePath(path)} points to a folder`, fileOrExclude);
    this.#add(path);
  }

  #add(path: string): void {
    this.found.push({ path, full: join(this.root, path) });
    checkCount(this.found.length);
  }
}

const fileOrExclude = `a file, or a line in ${ignoreFile} that excludes it`;

/** Reads the files. @throws InvalidBundleError if they exceed the limits; file system errors. */
export async function readFiles(found: readonly FoundFile[]): Promise<InputFile[]> {
  const files: InputFile[] = [];
  let bytes = 0;
  for (const { path, full } of found) {
    const { size, mode } = await stat(full);
    checkBytes(bytes + size);
    const data = await readFile(full);
    bytes += data.length;
    checkBytes(bytes);
    files.push({ path, executable: (mode & 0o100) !== 0, data });
  }
  return files;
}
