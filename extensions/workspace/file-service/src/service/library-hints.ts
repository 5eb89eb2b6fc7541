import { constants, readFileSync, readSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { type FileReply, type PathFacts, hintLimits } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { type ElfNeeds, readElfNeeds } from '../core/elf.js';
import type { Inspector } from './inspector.js';
import { type Walker, withWalker } from './walker.js';

type Hint = Extract<FileReply, { answer: 'hints' }>['paths'][number];

/** A program up to this size travels as a whole (bytes), because it will probably run much of its code. */
const wholeBytesMax = 40 * 1024 * 1024;
const limits = { libraries: 1_024, links: 16, pathChars: 1_024, paths: hintLimits.paths };

/** Guesses the libraries of a program, as outrun does. It reads only software, and each path passes the inspector. */
export class LibraryHints {
  readonly #needs = new LRUCache<string, Partial<ElfNeeds>>({ max: limits.libraries });
  readonly #sentNames = new Map<string, Set<string>>();
  #installed: ReadonlyMap<string, string> | undefined;

  /** `searchPath` is LD_LIBRARY_PATH. */
  constructor(
    private readonly inspector: Inspector,
    private readonly searchPath = '',
  ) {}

  /** Returns the software on the way to the libraries, in the order of the loader. A node gets each library once. @throws file system errors. */
  list(program: string, node: string): Hint[] {
    return withWalker((walker) => {
      const search = new Search((path) => this.inspector.describe(walker, path));
      const files = new Set([program]);
      const names = this.#listSentNames(node);
      for (const path of files) {
        const needs = this.#readNeeds(walker, path, search.find(path), path === program);
        for (const name of (needs.libraries ?? []).filter((one) => !names.has(one))) {
          names.add(name);
          const found = search.findFirstFile(this.#listPlaces(name, path, needs.folders ?? []));
          if (found !== undefined && files.size < limits.libraries) files.add(found);
        }
      }
      return [...search.hints.values()].filter(({ facts }) => facts.zone === 'software');
    });
  }

  #listSentNames(node: string): Set<string> {
    const known = this.#sentNames.get(node);
    const names = known === undefined || known.size > limits.paths ? new Set<string>() : known;
    this.#sentNames.set(node, names);
    return names;
  }

  /** Also sets the extents of the hint. */
  #readNeeds(walker: Walker, path: string, hint: Hint, isProgram: boolean): Partial<ElfNeeds> {
    const { zone, entry } = hint.facts;
    if (zone !== 'software' || entry?.kind !== 'file') return {};
    const needs = this.#needs.get(entry.version) ?? this.#readFile(walker, path);
    this.#needs.set(entry.version, needs);
    hint.extents = [...((isProgram && entry.bytes <= wholeBytesMax ? needs.allExtents : needs.loadedExtents) ?? [])];
    return needs;
  }

  #readFile(walker: Walker, path: string): Partial<ElfNeeds> {
    if (this.inspector.look(walker, path, true).zone !== 'software') return {};
    const parse = (file: number): ElfNeeds | undefined =>
      readElfNeeds((offset, bytes) => {
        const buffer = Buffer.allocUnsafe(bytes);
        return buffer.subarray(0, readSync(file, buffer, 0, bytes, offset));
      });
    return tryOr(() => walker.open(path, constants.O_RDONLY, parse), undefined) ?? {};
  }

  #listPlaces(name: string, user: string, folders: readonly string[]): string[] {
    const own = folders.map((folder) => folder.replace(/\$ORIGIN|\$\{ORIGIN\}/, () => dirname(user)));
    const searched = [...this.searchPath.split(':'), ...own].map((folder) => join(folder, name));
    const places = name.includes('/') ? [name] : [...searched, (this.#installed ??= readInstalled()).get(name) ?? ''];
    return places.filter((place) => isAbsolute(place) && place.length <= limits.pathChars).map((place) => join(place));
  }
}

/** Follows links through the answers that a node would get. */
class Search {
  readonly hints = new Map<string, Hint>();

  constructor(private readonly describe: (path: string) => PathFacts) {}

  find(path: string): Hint {
    const known = this.hints.get(path);
    if (known !== undefined) return known;
    const facts = this.hints.size < limits.paths && path.length <= limits.pathChars ? this.describe(path) : undefined;
    const hint: Hint = { path, facts: facts ?? { zone: 'hidden' }, extents: [] };
    if (facts !== undefined) this.hints.set(path, hint);
    return hint;
  }

  findFirstFile(places: readonly string[]): string | undefined {
    for (const place of places) {
      const real = this.#resolve(place, { links: 0 });
      if (real !== undefined && this.find(real).facts.entry?.kind === 'file') return real;
    }
    return undefined;
  }

  #resolve(path: string, followed: { links: number }): string | undefined {
    if (path === '/') return path;
    const folder = this.#resolve(dirname(path), followed);
    const real = folder && join(folder, basename(path));
    const entry = real === undefined ? undefined : this.find(real).facts.entry;
    if (entry?.target === undefined) return entry && real;
    const target = isAbsolute(entry.target) ? join('/', entry.target, '.') : join(folder!, entry.target, '.');
    return ++followed.links > limits.links ? undefined : this.#resolve(target, followed);
  }
}

/** Returns the path of each library in the cache of the loader. Its text suffices, because the preferred architecture comes first. */
function readInstalled(): Map<string, string> {
  const text = tryOr(() => readFileSync('/etc/ld.so.cache', 'latin1'), '');
  const paths = text.split('\0').filter((one) => /^\/[ -~]+\.so[\d.]*$/.test(one) && !/i[3-6]86|\/lib32\//.test(one));
  return new Map(paths.toReversed().map((path) => [basename(path), path]));
}
