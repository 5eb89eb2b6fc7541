import { basename, dirname, extname, join } from 'node:path';
import { type WantedExtent, listExtents } from '../../core/batches.js';
import type { Access, Prefetcher, SoftwareSource } from './prefetcher.js';

/** The limits for the files of a package that are fetched in advance. Larger files wait for their first read. */
const packageLimits = { folders: 256, bytes: 48 * 1024 * 1024, fileBytes: 1024 * 1024 };
/** After this number of sibling folders, a program probably reads the same file in all of them. */
const scanFolders = { least: 3, most: 1_024 };
/** No import needs these folders of a package. */
const unusedFolder = /^(tests?|testing|examples?|docs?|include|locale|__pycache__)$/;

/** Fetches the hundreds of small files that Python would read one after the other: modules, bytecode and the metadata of packages. */
export class PythonPrefetcher implements Prefetcher {
  readonly #packages = new Set<string>();
  /** The number of sibling folders in which a program has read the same name. */
  readonly #scans = new Map<string, number>();

  constructor(private readonly software: SoftwareSource) {}

  observe(access: Access): void {
    const { index, link } = this.software;
    // Python lists a folder, and then reads the bytecode of a module.
    if (access.kind === 'list' && 'names' in access.listing && access.listing.names.has('__pycache__'))
      void index.open(join(access.path, '__pycache__'), true);
    if (access.kind !== 'read' || !access.isSoftware) return;
    const { path, extent } = access.wanted;
    if (extent === 0) void this.#followScan(path);
    const root = link.meter.isFar && /\.pyc?$/.test(path) ? this.#findPackage(path) : undefined;
    if (root === undefined || this.#packages.has(root)) return;
    this.#packages.add(root);
    void this.#fetchPackage(root, { ...packageLimits });
  }

  /** Python reads a file in each of its `.dist-info` folders. */
  async #followScan(path: string): Promise<void> {
    const { index } = this.software;
    const name = basename(path);
    const type = extname(dirname(path));
    const parent = dirname(dirname(path));
    const key = join(parent, type, name);
    if (type === '' || this.#scans.set(key, (this.#scans.get(key) ?? 0) + 1).get(key) !== scanFolders.least) return;
    const siblings = [...(index.findNames(parent) ?? [])]
      .filter((one) => one.endsWith(type))
      .slice(0, scanFolders.most);
    const open = async (folder: string): Promise<WantedExtent[]> => {
      await index.prefetchFacts(folder);
      await index.open(folder, false);
      return index.listKnown(join(folder, name), [0]);
    };
    this.software.prefetch((await Promise.all(siblings.map((one) => open(join(parent, one))))).flat(), true);
  }

  /** Returns the outermost package that contains a module. */
  #findPackage(module: string): string | undefined {
    const isPackage = (folder: string): boolean => this.software.index.findNames(folder)?.has('__init__.py') === true;
    let root: string | undefined;
    let folder = dirname(module.replace('/__pycache__/', '/'));
    for (; isPackage(folder) && folder !== root; folder = dirname(folder)) root = folder;
    return root;
  }

  /** Each level of the package costs two round trips. */
  async #fetchPackage(folder: string, left: { folders: number; bytes: number }): Promise<void> {
    const { index, link } = this.software;
    const names = (left.folders -= 1) < 0 || link.isIdle ? undefined : (await index.open(folder, true))?.names;
    if (names?.has('__init__.py') !== true) return;
    const below = [...names].filter((name) => !unusedFolder.test(name)).map((name) => join(folder, name));
    for (const path of below)
      if (index.known.findFacts(path)?.entry?.kind === 'folder') void this.#fetchPackage(path, left);
    const bytecode = join(folder, '__pycache__');
    const compiled = [...((await index.open(bytecode, true))?.names ?? [])].map((name) => join(bytecode, name));
    const modules = [...compiled, ...below.filter((path) => (compiled.length > 0 ? /\.so$/ : /\.(so|py)$/).test(path))];
    const small = modules
      .flatMap((path) => index.findFile(path) ?? [])
      .filter(({ entry }) => entry.bytes <= packageLimits.fileBytes && (left.bytes -= entry.bytes) >= 0);
    const wanted = small.flatMap((file) => listExtents(file, 0, Infinity));
    this.software.prefetch(wanted, false);
  }
}
