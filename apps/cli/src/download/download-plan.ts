import { type Stats, existsSync, lstatSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { hashFile, isOutside, sha256 } from '@das/bundles';
import { type OutputFile, limits } from '@das/contracts';
import { formatShellWords } from '@das/kernel';
import { ExitError, exitCodes } from '../errors.js';
import { OutputError, toOutputError } from '../process-io.js';

/** Where the files of a job are saved. */
export interface FileDestination {
  readonly job: string;
  /** The destination folder. `{#}` is replaced by the number of the item, from 1, or by the name of the step. */
  readonly folder: string;
  readonly cwd: string;
  /** Permits replacing files that have other content. */
  readonly overwrite: boolean;
  readonly reportError: (error: Error) => void;
}

/**
 * Folders whose content programs of the user execute or trust. Like Git, the pattern includes the other spellings that the file systems of
 * macOS and Windows accept.
 */
const protectedName = /^(\.(git|hg|ssh|das)|(git|hg|ssh|das)~1)[. ]*$/i;
const invisible = /\p{Cf}/gu;
const nameBytesMax = 255;
/** The limit of Linux is 4,095 bytes. The rest is needed for the name of the incomplete file. */
const pathBytesMax = 4_000;
/** Number of refused files that are named. */
const namedMax = 5;

/** Returns the number of the item that wrote a file, from 1, or the name of the step that wrote it. */
export const formatOrigin = ({ item, step = '' }: OutputFile): string => (item === undefined ? step : String(item + 1));

/** Returns the path that a file has until it is complete. */
export const toPartPath = (target: string, file: OutputFile): string =>
  join(dirname(target), `.das-${sha256(`${target} ${file.sha256}`).slice(0, 16)}.part`);

const describeOrigin = (file: OutputFile): string => `${file.item === undefined ? '' : 'item '}${formatOrigin(file)}`;

/** Decides which files are downloaded, before the first one is written. A script chooses the paths, so none of them is trusted. */
export class DownloadPlan {
  /** The files that are missing or must be replaced, by their local paths. */
  readonly missing = new Map<string, OutputFile>();
  /** `files`, `bytes`: the files that the folder will contain. `refused`: the number of files that are never downloaded. */
  readonly counts = { files: 0, bytes: 0, refused: 0 };
  /** The local paths that are needed, each with the first file that needs it. */
  readonly #paths = new Map<string, { readonly file: OutputFile; readonly isFolder: boolean }>();
  readonly #repositories = new BareRepositories();

  constructor(private readonly destination: FileDestination) {}

  /** @throws ExitError if the file conflicts with another file of the job or of the user, after printing the reason; OutputError. */
  async add(file: OutputFile): Promise<void> {
    const root = resolve(this.destination.cwd, this.destination.folder.replaceAll('{#}', formatOrigin(file)));
    const target = join(root, file.path);
    if (target === root || isOutside(relative(root, target)))
      throw new Error(`the cluster sent an invalid path: ${file.path}`);
    const refusal = findRefusal(file.path, target);
    if (refusal !== undefined) return this.#refuse(file, refusal);
    if (!this.#repositories.admit(root, file.path))
      return this.#refuse(file, 'it would be part of a Git repository, which can run programs on this machine');
    const folders: string[] = [];
    for (let path = dirname(target); path !== root; path = dirname(path)) folders.unshift(path);
    for (const folder of folders) this.#claim(folder, file, true);
    const existingBytes = this.#claim(target, file, false);
    this.counts.files += 1;
    this.counts.bytes += file.bytes;
    const isEqual = existingBytes === file.bytes && (await hasContent(target, file));
    const { overwrite, folder } = this.destination;
    if (existingBytes !== undefined && !isEqual && !overwrite) {
      const hint = `to replace existing files, run ${this.#formatCommand(folder)} --overwrite; or use another folder`;
      this.#fail(`${this.#quote(target)} exists and has other content`, hint);
    }
    if (!isEqual) this.missing.set(target, file);
  }

  /** Reserves a local path for a file or for one of its folders. Returns the size of the existing file, or undefined if the path is free. */
  #claim(path: string, file: OutputFile, isFolder: boolean): number | undefined {
    const other = this.#paths.get(path);
    if (other?.isFolder === true && isFolder) return undefined;
    if (other !== undefined) {
      const hint = `use a folder for each item: ${this.#formatCommand(join(this.destination.folder, '{#}'))}`;
      this.#fail(`${describeOrigin(other.file)} and ${describeOrigin(file)} both wrote ${this.#quote(path)}`, hint);
    }
    this.#paths.set(path, { file, isFolder });
    const stats = this.#readStats(path);
    if (stats === undefined || (isFolder ? stats.isDirectory() : stats.isFile())) return stats?.size;
    const problem = stats.isSymbolicLink() ? 'is a link' : `exists and is no ${isFolder ? 'folder' : 'regular file'}`;
    return this.#fail(
      `${this.#quote(path)} ${problem}`,
      `use another folder: das files ${this.destination.job} --output-dir DIR`,
    );
  }

  #readStats(path: string): Stats | undefined {
    try {
      return lstatSync(path, { throwIfNoEntry: false });
    } catch (error) {
      throw toOutputError(this.#quote(path), error);
    }
  }

  #refuse(file: OutputFile, reason: string): void {
    if ((this.counts.refused += 1) > namedMax) return;
    this.destination.reportError(
      new OutputError(`${JSON.stringify(file.path)} of ${describeOrigin(file)} was not downloaded: ${reason}`),
    );
  }

  #fail(problem: string, hint: string): never {
    this.destination.reportError(
      new OutputError(`${problem}, so no file was downloaded`, { hint: `the cluster keeps the files; ${hint}` }),
    );
    throw new ExitError(exitCodes.failed);
  }

  #formatCommand(folder: string): string {
    return formatShellWords(['das', 'files', this.destination.job, '--output-dir', folder]);
  }

  #quote(path: string): string {
    return JSON.stringify(relative(this.destination.cwd, path));
  }
}

/** Returns why a file is never downloaded, or undefined. */
function findRefusal(path: string, target: string): string | undefined {
  const names = path.split('/');
  if (names.some((name) => protectedName.test(name.replace(invisible, ''))))
    return 'files in .git, .hg, .ssh and .das can run programs on this machine';
  const isLong =
    Buffer.byteLength(target) > pathBytesMax || names.some((name) => Buffer.byteLength(name) > nameBytesMax);
  return isLong ? 'its path is too long' : undefined;
}

async function hasContent(path: string, file: OutputFile): Promise<boolean> {
  const isSmall = file.bytes <= limits.packedFileBytesMax;
  try {
    return (isSmall ? sha256(readFileSync(path)) : (await hashFile(path)).sha256) === file.sha256;
  } catch {
    return false;
  }
}

/** Git takes a folder for a repository if it has `HEAD` and one of the other entries, whatever the name of the folder is. */
const markers = ['HEAD', 'refs', 'commondir'] as const;

const isRepository = (found: ReadonlySet<string>): boolean => found.has('HEAD') && found.size > 1;

/**
 * Finds files that would complete or change a bare Git repository. The settings of such a repository can name a program, which runs as soon
 * as a shell prompt or an editor calls `git status` in the folder.
 */
class BareRepositories {
  /** The markers that folders will have after the download, by the path in lower case. */
  readonly #found = new Map<string, ReadonlySet<string>>();
  /** The markers that folders have on the disk, by their paths. */
  readonly #existing = new Map<string, readonly string[]>();

  /** Returns false if a file would be in a repository. Otherwise, records that the file will exist. `path` is relative to `root`. */
  admit(root: string, path: string): boolean {
    let folder = root;
    for (const name of path.split('/')) {
      // The file systems of macOS and Windows ignore the case.
      const key = folder.toLowerCase();
      const found = new Set(this.#found.get(key));
      for (const marker of this.#readMarkers(folder)) found.add(marker);
      for (const marker of markers) if (marker.toLowerCase() === name.toLowerCase()) found.add(marker);
      if (isRepository(found)) return false;
      if (found.size > 0) this.#found.set(key, found);
      folder = join(folder, name);
    }
    return true;
  }

  #readMarkers(folder: string): readonly string[] {
    return this.#existing.getOrInsertComputed(folder, () =>
      markers.filter((marker) => existsSync(join(folder, marker))),
    );
  }
}
