import { existsSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '@das/kernel';
import stripJsonComments from 'strip-json-comments';

/** The fields of a tsconfig.json that lead to other files. */
interface TsConfig {
  readonly extends?: string | readonly string[];
  readonly references?: ReadonlyArray<{ readonly path: string }>;
  readonly compilerOptions?: {
    readonly baseUrl?: string;
    readonly paths?: Readonly<Record<string, readonly string[]>>;
  };
}

/** The options `paths` and `baseUrl`, with the folders of the files that set them. */
interface Aliases {
  readonly paths?: NonNullable<TsConfig['compilerOptions']>['paths'];
  readonly pathsFolder?: string;
  readonly baseUrl?: string;
}

const isTypeScript = (path: string): boolean => /\.[cm]?ts$/.test(path);

/**
 * Collects the files that decide how modules are loaded. The nearest package.json says whether a file is an ES module. The nearest
 * tsconfig.json enables decorators, and defines aliases for paths.
 */
export class Configuration {
  readonly files = new Set<string>();
  /** For each tsconfig.json: its own aliases, and the aliases of each project to which it refers. */
  readonly #aliases = new Map<string, readonly Aliases[]>();

  addModule(module: string): void {
    const manifest = findNearest(dirname(module), 'package.json');
    if (manifest !== undefined) this.files.add(manifest);
    this.#findAliases(module);
  }

  /** Returns the paths for which a specifier in a TypeScript module can stand, by the options `paths` and `baseUrl`. */
  resolveAlias(specifier: string, module: string): string[] {
    return this.#findAliases(module).flatMap(({ paths = {}, pathsFolder = '', baseUrl }) => [
      ...matchPaths(paths, specifier).map((target) => resolve(baseUrl ?? pathsFolder, target)),
      ...(baseUrl === undefined ? [] : [resolve(baseUrl, specifier)]),
    ]);
  }

  #findAliases(module: string): readonly Aliases[] {
    const config = isTypeScript(module) ? findNearest(dirname(module), 'tsconfig.json') : undefined;
    if (config === undefined) return [];
    if (!this.#aliases.has(config)) this.#aliases.set(config, this.#addProject(config));
    return this.#aliases.get(config) ?? [];
  }

  /** In Nx, the options are in a referenced file next to tsconfig.json. Some defaults depend on the version of the project's compiler. */
  #addProject(config: string): Aliases[] {
    const own = this.#addConfig(config, []);
    const compiler = findNearest(dirname(config), 'node_modules/typescript/package.json');
    if (compiler !== undefined) this.files.add(compiler);
    const referenced = (readConfig(config).references ?? []).map(({ path }) => resolve(dirname(config), path));
    const beside = referenced.filter((path) => dirname(path) === dirname(config) && isFile(path));
    return [...beside.map((path) => this.#addConfig(path, [])), own];
  }

  /** Adds a file and those that it extends. `extending` are the files that have led to it. */
  #addConfig(config: string, extending: readonly string[]): Aliases {
    if (extending.includes(config)) return {};
    this.files.add(config);
    const { extends: given = [], compilerOptions: { baseUrl, paths } = {} } = readConfig(config);
    const bases = [given].flat().flatMap((name) => findBase(name, config) ?? []);
    return Object.assign(
      {},
      ...bases.map((base) => this.#addConfig(base, [...extending, config])),
      paths && { paths, pathsFolder: dirname(config) },
      baseUrl !== undefined && { baseUrl: resolve(dirname(config), baseUrl) },
    ) as Aliases;
  }
}

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** @throws UsageError, because the modules would get other options without the file. */
function readConfig(path: string): TsConfig {
  try {
    return Object(
      JSON.parse(stripJsonComments(readFileSync(path, 'utf8').trim() || '{}', { trailingCommas: true })),
    ) as TsConfig;
  } catch {
    throw new UsageError(`${path} cannot be read as a configuration of TypeScript`, {
      hint: 'check it with tsc --showConfig',
    });
  }
}

function findNearest(folder: string, name: string): string | undefined {
  if (isFile(join(folder, name))) return join(folder, name);
  return dirname(folder) === folder ? undefined : findNearest(dirname(folder), name);
}

/** Resolves a value of `extends`. The path of a file in a package keeps its links, so that the worker finds it by the same name. */
function findBase(name: string, config: string): string | undefined {
  const folders = /^[./]/.test(name) ? [dirname(config)] : (createRequire(config).resolve.paths(name) ?? []);
  const paths = folders.map((folder) => resolve(folder, name));
  return paths
    .flatMap((path) => [path, `${path}.json`, join(path, 'tsconfig.json')])
    .find((path) => path.endsWith('.json') && isFile(path));
}

/** As in TypeScript, an exact pattern wins, and then the one with the longest text before its `*`. */
function matchPaths(paths: NonNullable<Aliases['paths']>, specifier: string): readonly string[] {
  if (Object.hasOwn(paths, specifier)) return paths[specifier] ?? [];
  const patterns = Object.keys(paths).filter((pattern) => pattern.includes('*'));
  for (const pattern of patterns.sort((one, other) => other.indexOf('*') - one.indexOf('*'))) {
    const [prefix = '', suffix = ''] = pattern.split('*');
    if (!specifier.startsWith(prefix) || !specifier.endsWith(suffix)) continue;
    const matched = specifier.slice(prefix.length, specifier.length - suffix.length);
    return (paths[pattern] ?? []).map((target) => target.replace('*', () => matched));
  }
  return [];
}
