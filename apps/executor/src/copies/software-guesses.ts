import { basename, dirname, extname, join } from 'node:path';
import type { UsedPaths } from '@das/contracts';
import { type KnownFile, type WantedExtent, listExtents, selectNeighbours } from '@das/workspace';
import type { ExtentFetcher } from './extent-fetcher.js';
import type { FileLink } from './file-link.js';
import type { Profile } from './profiles.js';
import type { SoftwareIndex } from './software-index.js';

/** The limits for the files of a Python package that are fetched in advance. Larger files wait for their first read. */
const packageLimits = { folders: 256, bytes: 48 * 1024 * 1024, fileBytes: 1024 * 1024 };
/** After this number of sibling folders, a program probably reads the same file in all of them. */
const scanFolders = { least: 3, most: 1_024 };
/** No import needs these folders of a package. */
const unusedFolder = /^(tests?|testing|examples?|docs?|include|locale|__pycache__)$/;

/** Fetches the software that a program will probably read. Each guess is an ordinary request, and a refused one has no effect. */
export class SoftwareGuesses {
  /** The programs, libraries and packages that have had their guess. */
  readonly #guessed = new Set<string>();
  /** The number of sibling folders in which a program has read the same name. */
  readonly #scans = new Map<string, number>();

  constructor(
    private readonly link: Pick<FileLink, 'ask' | 'meter' | 'isIdle'>,
    private readonly index: SoftwareIndex,
    private readonly extents: ExtentFetcher,
    private readonly profile: Profile,
  ) {}

  /** Asks at once for all that an earlier job or another node has used, as Buildbarn does for each command. Never rejects. */
  async recall(used: UsedPaths): Promise<void> {
    await Promise.all(
      used
        .map(([path]) => path)
        .sort()
        .map((path) => this.index.guess(path)),
    );
    this.#prefetch(
      used.flatMap(([path, extents]) => this.#listKnown(path, extents)),
      false,
    );
  }

  /** Call it before the first extent of a file is requested. The libraries are then known before the loader searches them. */
  expectLibraries({ path, entry }: KnownFile): void {
    const mayBeLoaded = (entry.mode & 0o111) !== 0 || /\.(so(\.\d+)*|node)$/.test(path);
    if (mayBeLoaded && this.#isFirst(path)) this.#followHints(path).catch(() => undefined);
  }

  /** Call it when a program reads an extent. `ahead` are the next extents of its file. */
  follow(wanted: WantedExtent, ahead: readonly WantedExtent[]): void {
    const { path, extent } = wanted;
    const neighbours = selectNeighbours(wanted, this.index.known.listFiles(dirname(path)));
    this.profile.addPath(path);
    this.profile.addExtent(path, extent);
    this.#prefetch([...ahead, ...neighbours.filter((one) => this.index.isSoftware(one.path))], true);
    if (extent === 0) void this.#followScan(path);
    const root = this.link.meter.isFar && /\.pyc?$/.test(path) ? this.#findPackage(path) : undefined;
    if (root !== undefined && this.#isFirst(root)) void this.#fetchPackage(root, { ...packageLimits });
  }

  #isFirst(path: string): boolean {
    return !this.#guessed.has(path) && this.#guessed.add(path).size > 0;
  }

  async #followHints(program: string): Promise<void> {
    const reply = await this.link.ask({ ask: 'hints', path: program });
    if (reply.answer !== 'hints') return;
    for (const { path, facts, extents } of reply.paths) {
      this.index.learn(path, facts);
      if (extents.length > 0) this.#guessed.add(path);
    }
    this.#prefetch(
      reply.paths.flatMap(({ path, extents }) => this.#listKnown(path, extents)),
      true,
    );
  }

  #listKnown(path: string, extents: readonly number[]): WantedExtent[] {
    const file = this.index.findFile(path);
    return file === undefined ? [] : extents.map((extent) => ({ ...file, extent }));
  }

  #prefetch(extents: readonly WantedExtent[], isUrgent: boolean): void {
    // A view reads cached extents without a question, so this is the only place that sees them.
    for (const { path, extent } of extents) this.profile.addExtent(path, extent);
    this.extents.prefetch(extents, { isSoftware: true, isUrgent });
  }

  /** Python reads a file in each of its hundreds of `.dist-info` folders, one after the other. */
  async #followScan(path: string): Promise<void> {
    const [name, type, parent] = [basename(path), extname(dirname(path)), dirname(dirname(path))];
    const key = join(parent, type, name);
    if (type === '' || this.#scans.set(key, (this.#scans.get(key) ?? 0) + 1).get(key) !== scanFolders.least) return;
    const siblings = [...(this.index.findNames(parent) ?? [])]
      .filter((one) => one.endsWith(type))
      .slice(0, scanFolders.most);
    const open = async (folder: string): Promise<WantedExtent[]> => {
      await this.index.guess(folder);
      await this.index.open(folder, false);
      return this.#listKnown(join(folder, name), [0]);
    };
    this.#prefetch((await Promise.all(siblings.map((one) => open(join(parent, one))))).flat(), true);
  }

  /** Returns the outermost package that contains a module. */
  #findPackage(module: string): string | undefined {
    let root: string | undefined;
    let folder = dirname(module.replace('/__pycache__/', '/'));
    for (; this.index.findNames(folder)?.has('__init__.py') === true && folder !== root; folder = dirname(folder))
      root = folder;
    return root;
  }

  /** An import reads hundreds of modules one after the other. Here, each level of the package costs two round trips. */
  async #fetchPackage(folder: string, left: { folders: number; bytes: number }): Promise<void> {
    const names =
      (left.folders -= 1) < 0 || this.link.isIdle ? undefined : (await this.index.open(folder, true))?.names;
    if (names?.has('__init__.py') !== true) return;
    const below = [...names].filter((name) => !unusedFolder.test(name)).map((name) => join(folder, name));
    for (const path of below)
      if (this.index.known.findFacts(path)?.entry?.kind === 'folder') void this.#fetchPackage(path, left);
    const bytecode = join(folder, '__pycache__');
    const compiled = [...((await this.index.open(bytecode, true))?.names ?? [])].map((name) => join(bytecode, name));
    const modules = [...compiled, ...below.filter((path) => (compiled.length > 0 ? /\.so$/ : /\.(so|py)$/).test(path))];
    const files = modules.flatMap((path) => this.index.findFile(path) ?? []);
    const small = files.filter(
      ({ entry }) => entry.bytes <= packageLimits.fileBytes && (left.bytes -= entry.bytes) >= 0,
    );
    this.#prefetch(
      small.flatMap((file) => listExtents(file, 0, Infinity)),
      false,
    );
  }
}
