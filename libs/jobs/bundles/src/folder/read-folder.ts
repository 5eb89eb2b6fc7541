import { readFile, readdir, realpath, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { limits } from '@das/contracts';
import { ignoreMissing } from '@das/kernel';
import ignore, { type Ignore } from 'ignore';
import { InvalidBundleError, checkCount, quotePath } from '../core/manifest.js';
import { isOutside } from '../file-name.js';

/** File in a folder that lists the excluded files, in the format of .gitignore. */
export const ignoreFile = '.dasignore';

/** Files that are excluded unless {@link ignoreFile} includes them (`!name`). They are generated, or specific to one machine. */
export const defaultRules = [
  '.git',
  '.hg',
  '.svn',
  '.das',
  '.venv',
  'venv',
  'node_modules',
  '__pycache__',
  '*.pyc',
  '*.pyo',
  '.mypy_cache',
  '.pytest_cache',
  '.ruff_cache',
  '.tox',
  '*.egg-info',
  '.idea',
  '.vscode',
  '.DS_Store',
  '.env',
  ignoreFile,
] as const;

/** Returns the rules within an excluded folder that the user names explicitly. Packages need their own `node_modules`. */
const createInnerRules = (): Ignore => parseIgnoreFile('!node_modules');

/** Parses the rules of a folder. `text` is the content of its {@link ignoreFile}, if it exists. */
export const parseIgnoreFile = (text: string | undefined): Ignore =>
  ignore()
    .add([...defaultRules])
    .add(text ?? '');

/** Maximum depth of folders. Deeper files have paths that are too long for a bundle. */
const depthMax = 64;
/** Maximum number of files and folders, including ignored ones. If there are more, the user has probably specified the wrong folder. */
const namesMax = 2 * limits.bundleFilesMax;

/** A file for a bundle: its path in the bundle and its path on disk. */
export interface FoundFile {
  readonly path: string;
  readonly full: string;
}

/**
 * Lists the files of a folder in any order. Omits the files that its {@link ignoreFile} excludes. Calls `onIgnored` with the
 * path of each excluded file or folder. With `below`, lists only this subfolder, even if the rules exclude it.
 * @throws InvalidBundleError; file system errors.
 */
export async function listFolder(root: string, onIgnored?: (path: string) => void, below = ''): Promise<FoundFile[]> {
  const text = await readFile(join(root, ignoreFile), 'utf8').catch(ignoreMissing);
  const own = parseIgnoreFile(text);
  const [rules, from] = below !== '' && own.ignores(`${below}/`) ? [createInnerRules(), below.length + 1] : [own, 0];
  const real = [await realpath(root), await realpath(join(root, below))];
  const walk = new Walk(root, real, (path) => rules.ignores(path.slice(from)), onIgnored);
  await walk.readFolder(below, 0);
  return walk.found;
}

class Walk {
  readonly found: FoundFile[] = [];
  #names = 0;

  constructor(
    private readonly root: string,
    private readonly real: readonly string[],
    private readonly isIgnored: (path: string) => boolean,
    private readonly onIgnored?: (path: string) => void,
  ) {}

  async readFolder(below: string, depth: number): Promise<void> {
    if (depth > depthMax) throw new InvalidBundleError(`${quotePath(below)} is nested too deeply`);
    for (const entry of await readdir(join(this.root, below), { withFileTypes: true })) {
      if ((this.#names += 1) > namesMax)
        throw new InvalidBundleError(`${this.root} has more than ${namesMax} names`, 'a smaller folder');
      const path = below === '' ? entry.name : `${below}/${entry.name}`;
      if (this.isIgnored(entry.isDirectory() ? `${path}/` : path)) this.onIgnored?.(path);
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
    if (this.real.every((folder) => isOutside(relative(folder, target))))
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
