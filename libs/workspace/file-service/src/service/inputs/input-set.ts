import { join, parse, relative } from 'node:path';
import { type FileEntry, type PathFacts, type TransferInput, transferInputsMax } from '@das/contracts/file-protocol';
import { groupBy, getParent } from '@das/kernel';
import { hasSecretName, isOwnerOnly } from '@das/private-files';
import { isOfHost } from '@das/transfer-folders';
import { type Inspector, isScratchFile } from '../inspector.js';
import { type ReadLog, listNames } from '../reader.js';
import { actOn } from '../fallback.js';
import { FallbackError, fallBack } from '@das/path-rules';
import type { Snapshots } from '../snapshots.js';
import type { Walker } from '../walker.js';
import type { InputWord } from './item-words.js';
import type { PathName } from './shell-words.js';

/** MAXSYMLINKS of Linux. */
const linksMax = 40;

/** Limits the time of one request. Each step compares a name, and an inspection costs many steps. */
const work = { stepsMax: 50_000_000, inspectionSteps: 250 };

/** The parts of a file service that list inputs. */
export interface InputContext {
  readonly inspector: Inspector;
  readonly snapshots: Snapshots;
  readonly log: ReadLog;
}

interface SetContext extends InputContext {
  /** Returns whether a line of the person's `.dasignore` says that no item needs a path. */
  readonly isExcluded: (path: string) => boolean;
}

type Use = Pick<InputWord, 'text' | 'opensFolder' | 'mayChange'>;

/**
 * Collects the entries that words name. Every path passes the inspector, so a node learns nothing that a mount would not show it. All methods
 * throw FallbackError.
 */
export class InputSet {
  readonly #inputs = new Map<string, TransferInput>();
  /** The folders whose content is in the set, each with its `mayChange`. */
  readonly #opened = new Map<string, boolean>();
  readonly #facts = new Map<string, PathFacts>();
  /** For each file whose content was read: whether a node may get it. */
  readonly #openFiles = new Map<string, boolean>();
  readonly #names = new Map<string, readonly string[]>();
  /** For each folder: its names, by their text before the first dot. */
  readonly #stems = new Map<string, Map<string, string[]>>();
  readonly #privateSiblings = new Set<string>();
  readonly #folder: string;
  #steps = 0;

  /** Relative words count from `folder`. */
  constructor(
    private readonly context: SetContext,
    private readonly node: string,
    private readonly walker: Walker,
    folder: string,
  ) {
    this.#folder = this.#resolve('/', folder.split('/'))[0] ?? folder;
  }

  /** Each folder precedes its content. */
  list(): TransferInput[] {
    return [...this.#inputs.values()].sort((one, other) => (one.path < other.path ? -1 : 1));
  }

  /** Adds what a word names, and the folders and links that lead there. */
  add(word: InputWord): void {
    for (const path of this.#resolve(this.#folder, word.names)) this.#addEntry(path, word);
  }

  /** Adds a folder without its content, and the folders and links that lead there. It adds no file. */
  addFolder(text: string): void {
    this.#resolve(this.#folder, text.split('/'));
  }

  /** Adds the files that a node may read, and that have the stem of a relative path: `a.srt` for `a.mp4`, and for `a`. */
  addSiblings(text: string): void {
    const { dir, base, name } = parse(text);
    for (const folder of this.#resolve(this.#folder, ['.', ...dir.split('/'), '.'])) {
      const stem = this.#describe(join(folder, base)).entry === undefined ? base : name;
      const names = this.#listSimilar(folder, stem).filter((one) => `${one}.`.startsWith(`${stem}.`));
      for (const one of names) this.#addSibling(folder, one, text, one === base);
    }
  }

  /** Returns the private files that {@link addSiblings} has omitted, and that no word names. */
  listOmittedSiblings(): string[] {
    return [...this.#privateSiblings].filter((path) => this.#inputs.get(path)?.entry.kind !== 'file');
  }

  #addSibling(folder: string, name: string, text: string, isItem: boolean): void {
    const mayTravel = (path: string): boolean => isItem || this.#mayTravelUnnamed(path);
    if (!mayTravel(join(folder, name)) || !this.#isOpen(join(folder, name))) return;
    for (const path of this.#resolve(folder, [name]))
      if (mayTravel(path) && this.#isOpenFile(path)) this.#addEntry(path, { text, opensFolder: false });
  }

  /** A stem only suggests that an item needs a file. That is no reason to send a private one. */
  #mayTravelUnnamed(path: string): boolean {
    const { stats } = actOn(path, () => this.walker.find(path));
    if (stats === undefined || actOn(path, () => isScratchFile(this.walker, path, stats))) return false;
    const isPrivate =
      isOwnerOnly(stats) || hasSecretName(relative(this.#folder, path)) || (stats.isFile() && !this.#isOpenFile(path));
    if (isPrivate && stats.isFile()) this.#privateSiblings.add(path);
    return !isPrivate;
  }

  /** Returns the existing paths, without links, to which the names lead. */
  #resolve(from: string, names: readonly PathName[], links = { left: linksMax }): string[] {
    let paths = [names[0] === '' ? '/' : from];
    for (const name of names) {
      const folders = paths.filter((path) => this.#describe(path).entry?.kind === 'folder');
      const next = folders.flatMap((folder) => this.#match(folder, name).map((one) => join(folder, one)));
      paths = [...new Set(next.flatMap((path) => this.#pass(path, next.length > 1 ? { ...links } : links)))];
    }
    return paths;
  }

  #match(folder: string, name: PathName): readonly string[] {
    if (typeof name === 'string') return [name];
    return this.#readFolder(folder).filter((one) => name.test(one));
  }

  /** Adds a folder or a link that lies on the way. Returns where the way continues. */
  #pass(path: string, links: { left: number }): string[] {
    const { entry } = this.#describe(path);
    if (entry?.kind === 'folder' && path !== '/' && !this.#inputs.has(path)) this.#store(path, entry);
    if (entry?.target === undefined) return entry === undefined ? [] : [path];
    this.#store(path, entry);
    links.left -= 1;
    return links.left < 0 || isOfHost(entry.target)
      ? []
      : this.#resolve(getParent(path), entry.target.split('/'), links);
  }

  #addEntry(path: string, use: Use): void {
    const entry = this.#describe(path).entry!;
    if (entry.kind === 'folder') return use.opensFolder ? this.#addContent(path, use) : undefined;
    this.#checkOpen(path);
    if (entry.kind !== 'file') throw fallBack('names a pipe, a socket or a device', path);
    this.#store(path, entry, use.mayChange === true || this.#inputs.get(path)?.mayChange === true);
    this.#checkSize(use);
  }

  #addContent(folder: string, use: Use): void {
    const mayChange = use.mayChange === true;
    if (this.#opened.get(folder) === true || this.#opened.get(folder) === mayChange) return;
    this.#checkSize(use);
    this.#opened.set(folder, mayChange);
    for (const name of this.#readFolder(folder).filter((one) => !this.#staysByChoice(join(folder, one))))
      for (const path of this.#resolve(folder, [name])) {
        this.#addEntry(path, use);
        const { stats } = this.walker.find(path);
        if (stats?.isFile() === true) this.context.snapshots.add(this.#describe(path).entry!, stats);
      }
  }

  /** A named folder travels with its excluded files, but an excluded private one must not stop the job. */
  #staysByChoice(path: string): boolean {
    if (!this.context.isExcluded(path)) return false;
    return this.#describe(path).entry?.kind === 'file' ? !this.#isOpenFile(path) : !this.#isOpen(path);
  }

  #store(path: string, entry: FileEntry, mayChange = false): void {
    this.#inputs.set(path, { path, entry, ...(mayChange && { mayChange }) });
  }

  #checkSize({ text }: Use): void {
    if (this.#inputs.size > transferInputsMax)
      throw new FallbackError({ kind: 'oversized', path: text, detail: `over ${transferInputsMax} files` });
  }

  #isOpen(path: string): boolean {
    return !['hidden', 'private'].includes(this.#describe(path).zone);
  }

  /** Only the content shows that a file is a key. */
  #isOpenFile(path: string): boolean {
    if (!this.#openFiles.has(path)) {
      const { zone, stats } = actOn(path, () => this.context.inspector.look(this.walker, path, true));
      this.#openFiles.set(path, zone !== 'private' && stats?.isFile() === true);
    }
    return this.#openFiles.get(path)!;
  }

  #checkOpen(path: string): void {
    if (this.#isOpen(path)) return;
    const { entry, secret } = this.#describe(path);
    throw new FallbackError({ kind: 'read', path, ...(entry?.kind === 'folder' && { detail: 'folder' }), ...secret });
  }

  #spend(steps: number, path: string): void {
    this.#steps += steps;
    if (this.#steps > work.stepsMax) throw new FallbackError({ kind: 'oversized', path, detail: 'too many names' });
  }

  /** Returns names that the node will learn. */
  #readFolder(folder: string): readonly string[] {
    this.#checkOpen(folder);
    this.#spend(this.#listNames(folder).length, folder);
    this.context.log.add(this.node, folder);
    return this.#listNames(folder);
  }

  #describe(path: string): PathFacts {
    this.#spend(this.#facts.has(path) ? 1 : work.inspectionSteps, getParent(path));
    const facts = this.#facts.get(path) ?? actOn(path, () => this.context.inspector.describe(this.walker, path));
    this.#facts.set(path, facts);
    return facts;
  }

  #listNames(folder: string): readonly string[] {
    const names = this.#names.get(folder) ?? actOn(folder, () => listNames(this.walker, folder));
    this.#names.set(folder, names);
    return names;
  }

  /** A search of the whole folder for each item would take quadratic time. */
  #listSimilar(folder: string, stem: string): readonly string[] {
    const toKey = (name: string): string => name.split('.', 1)[0]!;
    const index = this.#stems.get(folder) ?? groupBy(this.#listNames(folder), toKey);
    this.#stems.set(folder, index);
    return index.get(toKey(stem)) ?? [];
  }
}
