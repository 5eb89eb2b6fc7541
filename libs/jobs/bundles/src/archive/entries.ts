import { limits } from '@das/contracts';
import type { InputFile } from '../bundle.js';
import { findLinkTarget } from '../core/links.js';
import { InvalidBundleError, checkBytes, checkCount, quotePath } from '../core/manifest.js';
import { normalizePath, findPathProblem } from '../core/paths.js';

/** Maximum length of the target of a link (characters). This is the maximum length of a path on Linux. */
const linkCharsMax = 4_096;

/** The entries of an archive. They are checked against the limits while they are read. */
export class Entries {
  readonly #files = new Map<string, InputFile>();
  readonly #links = new Map<string, string>();
  #bytes = 0;

  /** Normalizes and checks the path of an entry. @throws InvalidBundleError. */
  checkPath(name: string): string {
    const path = normalizePath(name);
    const fault = findPathProblem(path);
    if (fault !== undefined) throw new InvalidBundleError(`${quotePath(name)}: ${fault}`);
    if (this.#files.has(path) || this.#links.has(path))
      throw new InvalidBundleError(`${quotePath(path)} occurs twice`, 'each path once');
    checkCount(this.#files.size + this.#links.size + 1, limits.archiveFilesMax);
    return path;
  }

  /**
   * Adds the size of a file to the total size. Call this function before the bytes of the file are read. @throws InvalidBundleError if the
   * files exceed the size limit.
   */
  reserve(bytes: number): void {
    this.#bytes += bytes;
    checkBytes(this.#bytes);
  }

  addFile(path: string, executable: boolean, data: Uint8Array): void {
    this.#files.set(path, { path, executable, data });
  }

  /** Adds a symbolic link. @throws InvalidBundleError if the target is longer than any valid path. */
  link(path: string, target: string): void {
    if (target.length > linkCharsMax)
      throw new InvalidBundleError(`the link ${quotePath(path)} has a target that is not a valid path`);
    this.#links.set(path, target);
  }

  /** Returns all files. Each link is replaced by a copy of its target. @throws InvalidBundleError. */
  listFiles(): InputFile[] {
    const paths = new Set(this.#files.keys());
    const resolved = [...this.#links.keys()].flatMap((path) => {
      const file = this.#files.get(findLinkTarget(path, this.#links, paths));
      if (file === undefined) return [];
      this.reserve(file.data.length);
      return [{ ...file, path }];
    });
    return [...this.#files.values(), ...resolved];
  }
}
