import { join, parse } from 'node:path';
import { type FileEntry, type PathFacts, type TransferInput, transferInputsMax } from '@das/contracts/file-protocol';
import { getName, getParent, removeDuplicates, tryOr } from '@das/kernel';
import { isOwnerOnly } from '@das/private-files';
import { isOfHost } from '@das/transfer-folders';
import { type Inspector, isScratchFile } from '../inspector.js';
import { type ReadLog, listNames } from '../reader.js';
import { actOn } from '../fallback.js';
import { FallbackError, fallBack, isNeverWritable } from '@das/path-rules';
import type { Snapshots } from '../snapshots.js';
import type { Walker } from '../walker.js';
import type { HostResults } from './host-results.js';
import type { InputWord } from './item-words.js';
import { PrivateEntries, type Reach } from './private-entries.js';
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
  readonly results: HostResults;
}

interface SetContext extends InputContext {
  /** Returns whether a line of the person's `.dasignore` says that no item needs a path. A line for the folder `named` does not count. */
  readonly isExcluded: (path: string, named?: string) => boolean;
}

/** A path without links, and the permissions that are left on the way by which a word has come there. */
interface Place {
  readonly path: string;
  readonly reach: Reach;
}

type Use = Pick<InputWord, 'text' | 'opensFolder' | 'mayChange'> & { readonly reach: Reach };

/**
 * Collects the entries that words name. Every path passes the inspector, so a node learns nothing that a mount would not show it. All methods
 * throw FallbackError.
 */
export class InputSet {
  readonly #inputs = new Map<string, TransferInput>();
  /** The folders whose content is in the set, each with the uses for which it was read. */
  readonly #opened = new Map<string, Set<string>>();
  readonly #facts = new Map<string, PathFacts>();
  /** For each file whose content was read: whether a node may get it. */
  readonly #openFiles = new Map<string, boolean>();
  readonly #names = new Map<string, readonly string[]>();
  /** For each folder: its names, by their text before the first dot. */
  readonly #stems = new Map<string, Map<string, string[]>>();
  readonly #privateSiblings = new Set<string>();
  readonly #privateContent = new Set<string>();
  readonly #privateEntries: PrivateEntries;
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
    this.#privateEntries = new PrivateEntries(
      this.#folder,
      (path) => this.#describe(path),
      (path) => context.results.has(path, actOn(path, () => walker.find(path)).stats),
    );
  }

  /** Each folder precedes its content. */
  list(): TransferInput[] {
    return [...this.#inputs.values()].sort((one, other) => (one.path < other.path ? -1 : 1));
  }

  /** Adds what a word names, and the folders and links that lead there. */
  add(word: InputWord): void {
    const patternAt = word.names.findIndex((name) => typeof name !== 'string');
    const end = patternAt < 0 ? word.names.length : patternAt;
    for (const named of this.#resolve(this.#folder, word.names.slice(0, end) as string[])) {
      const start = { path: named, reach: this.#privateEntries.findReach(named, word) };
      for (const { path, reach } of this.#expand(start, word.names.slice(end)))
        this.#addEntry(path, { ...word, reach });
    }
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

  /** Returns whether the set has a file or a link, or a folder with its content. */
  has(path: string): boolean {
    if (!this.#inputs.has(path)) return false;
    if (!this.#isFolder(path) || this.#opened.has(path)) return true;
    return tryOr(() => this.#listNames(path).every((name) => this.has(join(path, name))), false);
  }

  /** Returns the private files that {@link addSiblings} has omitted, and that neither a word names nor `.dasignore` lists. */
  listOmittedSiblings(): string[] {
    return [...this.#privateSiblings].filter((path) => !this.has(path) && !this.context.isExcluded(path));
  }

  /** Returns the same for the private entries in folders and among the matches of patterns. */
  listOmittedContent(): string[] {
    return [...this.#privateContent].filter((path) => !this.#hasTarget(path));
  }

  /** Throws the error that offers `--include` for an omitted entry. */
  refuse(path: string): never {
    for (const target of this.#resolve(getParent(path), [getName(path)])) this.#checkOpen(target);
    throw new FallbackError({ kind: 'read', path, detail: 'credential' });
  }

  #hasTarget(path: string): boolean {
    return this.has(path) && this.#resolve(getParent(path), [getName(path)]).every((target) => this.has(target));
  }

  #addSibling(folder: string, name: string, text: string, isItem: boolean): void {
    const mayTravel = (path: string): boolean => isItem || this.#mayTravelUnnamed(path, folder);
    if (!mayTravel(join(folder, name)) || !this.#isOpen(join(folder, name))) return;
    for (const path of this.#resolve(folder, [name]))
      if (mayTravel(path) && this.#isOpenFile(path)) this.#addFile(path, { text });
  }

  /** A stem only suggests that an item needs a file. That is no reason to send a private one. `named` is the folder of the item. */
  #mayTravelUnnamed(path: string, named: string): boolean {
    const { stats } = actOn(path, () => this.walker.find(path));
    if (stats === undefined || actOn(path, () => isScratchFile(this.walker, path, stats))) return false;
    const isClosed = isOwnerOnly(stats) && !this.context.results.has(path, stats);
    const isPrivate =
      isClosed ||
      this.#privateEntries.isPrivate(path, { named, hasClosed: false, hasSecretNames: false }) ||
      (stats.isFile() && !this.#isOpenFile(path));
    if (isPrivate && stats.isFile()) this.#privateSiblings.add(path);
    return !isPrivate;
  }

  /** Returns the existing paths, without links, to which the names lead. */
  #resolve(from: string, names: readonly string[], links = { left: linksMax }): string[] {
    let paths = [names[0] === '' ? '/' : from];
    for (const name of names)
      paths = paths.filter((path) => this.#isFolder(path)).flatMap((folder) => this.#pass(join(folder, name), links));
    return paths;
  }

  /** Like {@link #resolve}, for the names of a word from its first pattern on. */
  #expand(start: Place, names: readonly PathName[]): Place[] {
    let places = [start];
    for (const [at, name] of names.entries()) {
      const folders = places.filter(({ path }) => this.#isFolder(path));
      const matches = folders.flatMap(({ path, reach }) =>
        this.#match(path, name).map((one) => ({ path: join(path, one), reach })),
      );
      const isLast = at === names.length - 1;
      const useful = matches.filter(({ path }) => isLast || this.#describe(path).entry?.kind !== 'file');
      const targets = useful.flatMap(({ path, reach }) => this.#enter(path, reach));
      // Many links can lead to one folder, and each would multiply the work for the next name.
      places = removeDuplicates(targets, JSON.stringify);
    }
    return places;
  }

  #match(folder: string, name: PathName): readonly string[] {
    if (typeof name === 'string') return [name];
    return this.#readFolder(folder).filter((one) => name.test(one));
  }

  /** Returns where an entry leads that no word names itself. A private one stays, and needs a decision unless `.dasignore` lists it. */
  #enter(path: string, reach: Reach): Place[] {
    if (this.#describe(path).entry === undefined) return [];
    // The folder of the entry travels, so a line for that folder is no decision.
    const isExcluded = this.context.isExcluded(path, getParent(path));
    const isPrivate = (one: string, granted: Reach): boolean =>
      isExcluded ? this.#staysByChoice(one, granted) : this.#privateEntries.isPrivate(one, granted);
    const targets = isPrivate(path, reach) ? undefined : this.#pass(path, { left: linksMax });
    if (targets?.includes(path)) return [{ path, reach }];
    // The permissions of a word end at a link, for its target and for everything below it.
    const behindLink = { ...reach, hasClosed: false, hasSecretNames: false };
    if (targets?.every((target) => !isPrivate(target, behindLink)))
      return targets.map((target) => ({ path: target, reach: behindLink }));
    if (!isExcluded) this.#privateContent.add(path);
    return [];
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
    if (!this.#isFolder(path)) this.#addFile(path, use);
    else if (use.opensFolder) this.#addContent(path, use);
  }

  #addFile(path: string, use: Pick<Use, 'text' | 'mayChange'>): void {
    const entry = this.#describe(path).entry!;
    this.#checkOpen(path);
    if (entry.kind !== 'file') throw fallBack('names a pipe, a socket or a device', path);
    this.#store(path, entry, use.mayChange === true || this.#inputs.get(path)?.mayChange === true);
    this.#checkSize(use);
  }

  #addContent(folder: string, use: Use): void {
    const uses = this.#opened.get(folder) ?? new Set();
    const key = JSON.stringify([use.mayChange === true, use.reach]);
    if (uses.has(key)) return;
    this.#checkSize(use);
    const names = this.#readFolder(folder);
    this.#opened.set(folder, uses.add(key));
    for (const name of names)
      for (const { path, reach } of this.#enter(join(folder, name), use.reach)) {
        this.#addEntry(path, { ...use, reach });
        const { stats } = this.walker.find(path);
        if (stats?.isFile() === true) this.context.snapshots.add(this.#describe(path).entry!, stats);
      }
  }

  /** A named folder travels with its excluded files, except for the private ones and the history of a repository. */
  #staysByChoice(path: string, reach: Reach): boolean {
    if (isNeverWritable(path) || this.#privateEntries.isPrivate(path, { ...reach, hasClosed: false })) return true;
    return this.#describe(path).entry?.kind === 'file' && !this.#isOpenFile(path);
  }

  #isFolder(path: string): boolean {
    return this.#describe(path).entry?.kind === 'folder';
  }

  #store(path: string, entry: FileEntry, mayChange = false): void {
    this.#inputs.set(path, { path, entry, ...(mayChange && { mayChange }) });
  }

  #checkSize({ text }: Pick<Use, 'text'>): void {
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
    return this.#facts.getOrInsertComputed(path, () =>
      actOn(path, () => this.context.inspector.describe(this.walker, path)),
    );
  }

  #listNames(folder: string): readonly string[] {
    return this.#names.getOrInsertComputed(folder, () => actOn(folder, () => listNames(this.walker, folder)));
  }

  /** A search of the whole folder for each item would take quadratic time. */
  #listSimilar(folder: string, stem: string): readonly string[] {
    const toKey = (name: string): string => name.split('.', 1)[0]!;
    const index = this.#stems.getOrInsertComputed(folder, () => Map.groupBy(this.#listNames(folder), toKey));
    return index.get(toKey(stem)) ?? [];
  }
}
