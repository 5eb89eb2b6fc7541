import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { encodeExactly, decodeExactly } from '@das/bundles';
import { deleteOldest, tryOr } from '@das/kernel';
import { listAncestors } from '../core/path-names.js';
import type { Proof } from '../core/proof.js';
import { readProject } from '../machine/find-software.js';
import { isFolder, resolveLinks } from '../machine/resolve-links.js';
import type { GrantFolder } from './grant-folder.js';

/** The first texts are stored unexamined, because a listing of their folder can cost more than a small job. */
const unexaminedMax = 256;
const foldersMax = 10_000;
const pathCharsMax = 4_096;

type NameTest = (name: string) => boolean;

/**
 * Stores the texts of items that can name a path outside the project. It lists each folder once, and examines no file, so a million files of
 * the project cost little time and no space. The file service resolves the stored texts when a node needs them.
 */
export class ItemPaths {
  readonly #tests = new Map<string, NameTest>();
  readonly #granted = new Set<string | undefined>();
  #count = 0;

  constructor(
    private readonly job: Pick<Proof, 'folder' | 'variables'>,
    private readonly grants: GrantFolder,
  ) {}

  /** Adds folders whose files follow as items. @throws file system errors. */
  addFolders(folders: readonly string[]): void {
    if (folders.length > 0) this.grants.append('items', folders);
    // The home grants nothing, so its files need their own grants.
    for (const folder of folders)
      if (readProject({ ...this.job, folder }) !== undefined) this.#granted.add(resolveLinks(folder));
  }

  /** Must be called before the cluster gets the items. @throws file system errors. */
  add(texts: readonly string[]): void {
    const kept = texts.filter((text) => text !== '' && text.length <= pathCharsMax && this.#mayLeave(text));
    if (kept.length > 0) this.grants.append('items', kept);
  }

  #mayLeave(text: string): boolean {
    if (++this.#count <= unexaminedMax) return true;
    if (this.#count === unexaminedMax + 1) this.#granted.add(readProject(this.job));
    const at = text.lastIndexOf('/') + 1;
    const typed = text.slice(0, at);
    let test = this.#tests.get(typed);
    if (test === undefined) {
      this.#tests.set(
        typed,
        (test = tryOr(
          () => this.#createTest(typed),
          () => false,
        )),
      );
      deleteOldest(this.#tests, foldersMax);
    }
    return test(text.slice(at));
  }

  #createTest(typed: string): NameTest {
    const folder = resolve(this.job.folder, typed);
    if (!isFolder(folder)) return () => false;
    const isGranted = listAncestors(resolveLinks(folder)).some((path) => this.#granted.has(path));
    if (!isGranted && typed !== '') return () => true;
    const entries = readdirSync(encodeExactly(folder), { withFileTypes: true, encoding: 'buffer' });
    const leaving = entries.filter((entry) => !isGranted || entry.isSymbolicLink());
    const names = new Set(['..', ...leaving.map(({ name }) => decodeExactly(name))]);
    return (name) => names.has(name);
  }
}
