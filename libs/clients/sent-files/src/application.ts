/*
 * Selects the code of a pool. Libraries such as TypeORM find modules by a pattern, and silently work without those that are missing. So the
 * pool gets the modules that lie with its own if it seems to search for them, and its worker refuses to list any folder that lacks some.
 */
import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, relative, sep } from 'node:path';
import { isOutside, yieldIfDue } from '@das/bundles';
import { listAncestors, tryOr } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import { hasSecretName, isCredentialFile, isOwnerOnly } from '@das/private-files';
import { type ImportGraph, followImports } from './imports.js';
import { readIgnoreRules } from './package-files.js';
import { createProjectTest } from './project.js';

const isModule = (path: string): boolean => /\.[cm]?[jt]s$/.test(path) && !/\.d\.[cm]?ts$/.test(path);
/** The imports of tests would bring the tools for development. */
const testPattern = /[.-](spec|test)\.[cm]?[jt]s$/;
/** Generated code, such as a client of Prisma, opens these files next to itself. */
const companionPattern = /\.(wasm|node|prisma)$/;
/** A source map lets the stacks of a module name its source. */
const isCompanion = (path: string, sent: ReadonlySet<string>): boolean =>
  companionPattern.test(path) || (path.endsWith('.map') && sent.has(path.slice(0, -'.map'.length)));
/** Maximum number of entries that one search reads, so that a folder of data does not delay a pool. */
const entriesMax = 20_000;

/** Recognizes a pattern such as `*.entity.js`, a folder in the options of an ORM, and a search from the module's own folder. */
const seemsToSearch = (text: string): boolean =>
  /\*[\w.-]{0,40}[.{(][{(]?\.?[cm]?[jt]s\b|\b(entities|subscribers)\s*:\s*\[\s*(['"`]|_{2}dirname|[\w.]{0,20}join)/.test(
    text,
  ) ||
  (/\b(_{2}dirname|import\.meta)\b/.test(text) && /\b(readdir|glob(by|Sync)?\b|autoload)/i.test(text));

/** All that the module of a pool needs. */
export interface ApplicationGraph extends ImportGraph {
  /** Absolute patterns for the modules of the project that are not sent: `FOLDER/*.js`, or with `**` for a folder that is missing. */
  readonly leftOut: readonly string[];
}

interface Origin {
  readonly cwd: string;
  readonly env: Env;
  /** The files that the user has named. */
  readonly included: readonly string[];
}

/** Returns the files for the module at the absolute path `entry`. @throws file system errors. */
export async function followApplication(entry: string, origin: Origin): Promise<ApplicationGraph> {
  const project = new Project(entry, origin);
  const searching: string[] = [];
  const imported = await followImports(entry, {
    onSource: (path, text) => void (seemsToSearch(text) && searching.push(path)),
  });
  const trees = searching.length === 0 ? [] : project.findTrees([entry, ...searching]);
  const siblings = (await Promise.all(trees.map((tree) => project.listModules(tree)))).flat();
  const further = [...origin.included.filter(isModule), ...siblings.filter(project.maySend)];
  const known = new Set([...imported.modules, ...imported.configuration]);
  const followed = further.filter((path) => !testPattern.test(path));
  const graph =
    followed.length === 0
      ? imported
      : await followImports(entry, {
          isWanted: (path) => known.has(path) || project.maySend(path),
          further: followed,
        });
  const sent = new Set([...graph.modules, ...further]);
  const { companions, leftOut } = await project.compare(sent);
  return { ...graph, modules: [...sent, ...companions], leftOut };
}

/** The folder with the nearest `package.json`, without its packages, its hidden entries and what `.dasignore` excludes. */
class Project {
  readonly #root: string;
  readonly #isIgnored: (path: string) => boolean;
  readonly #isOwn: (path: string) => boolean;
  /** With the umask 077, a mode is no sign of a secret. */
  readonly #hasTellingModes: boolean;

  constructor(entry: string, origin: Origin) {
    const folder = dirname(entry);
    this.#root = listAncestors(folder).find((one) => existsSync(join(one, 'package.json'))) ?? folder;
    const findRule = readIgnoreRules(this.#root);
    this.#isIgnored = (path) => findRule(path) === 'omit';
    this.#isOwn = createProjectTest(entry, origin);
    this.#hasTellingModes = !isOwnerOnly(statSync(entry));
  }

  /** Applies the rules for files that nobody has named (ADR 30). */
  readonly maySend = (path: string): boolean => {
    const isClosed = (part: string): boolean =>
      part !== '.' && (isOwnerOnly(statSync(join(this.#root, part))) || isClosed(dirname(part)));
    const inner = this.#contains(path) ? relative(this.#root, path) : undefined;
    if (!this.#isOwn(path) || hasSecretName(path) || basename(path).startsWith('.')) return false;
    if (inner !== undefined && this.#isIgnored(inner)) return false;
    if (this.#hasTellingModes && (inner === undefined ? isOwnerOnly(statSync(path)) : isClosed(inner))) return false;
    return !isCredentialFile(path);
  };

  /** Returns the folders directly in the project, such as `dist`, that contain these modules. */
  findTrees(modules: readonly string[]): string[] {
    const own = modules.filter((path) => this.#contains(path));
    return [...new Set(own.map((path) => join(this.#root, relative(this.#root, dirname(path)).split(sep)[0]!)))];
  }

  listModules(tree: string): Promise<string[]> {
    return Array.fromAsync(this.#walk(tree));
  }

  /** Reads the folders that the worker will see. Returns the companions of the modules, and the patterns for what is missing there. */
  async compare(sent: ReadonlySet<string>): Promise<{ companions: string[]; leftOut: string[] }> {
    const own = new Set([...sent].filter((path) => this.#contains(path)).map(dirname));
    const folders = new Set([...own].flatMap(listAncestors).filter((one) => this.#contains(one)));
    const companions: string[] = [];
    const leftOut = new Set<string>();
    for (const folder of folders)
      for (const entry of this.#readFolder(folder)) {
        const path = join(folder, entry.name);
        if (sent.has(path) || folders.has(path)) continue;
        if (entry.isDirectory()) {
          const { value: first } = await this.#walk(path).next();
          if (first !== undefined) leftOut.add(`${path}/**/*${extname(first)}`);
        } else if (isModule(path)) leftOut.add(`${folder}/*${extname(path)}`);
        else if (own.has(folder) && entry.isFile() && isCompanion(path, sent) && this.maySend(path))
          companions.push(path);
      }
    return { companions, leftOut: [...leftOut].sort() };
  }

  /** Yields the modules below a folder, the nearest first. Follows no link to a folder. */
  async *#walk(top: string): AsyncGenerator<string, undefined> {
    const folders = [top];
    let entries = 0;
    // The loop also visits the folders that it adds.
    for (const folder of folders) {
      await yieldIfDue();
      for (const entry of this.#readFolder(folder)) {
        const path = join(folder, entry.name);
        if (++entries > entriesMax) return;
        if (entry.isDirectory()) folders.push(path);
        else if (isModule(path) && tryOr(() => statSync(path).isFile(), false)) yield path;
      }
    }
  }

  #readFolder(folder: string): Dirent[] {
    const isVisible = (entry: Dirent): boolean => {
      const path = relative(this.#root, join(folder, entry.name));
      const isHidden = entry.name.startsWith('.') || entry.name === 'node_modules';
      return !isHidden && !this.#isIgnored(entry.isDirectory() ? `${path}/` : path);
    };
    return tryOr(() => readdirSync(folder, { withFileTypes: true }), []).filter(isVisible);
  }

  #contains(path: string): boolean {
    return !isOutside(relative(this.#root, path));
  }
}
