/**
 * Follows the imports of JavaScript and TypeScript modules. A pattern finds them, because a parser would need to know every syntax of
 * TypeScript. If it misses an import, such as one with a computed path, the worker reports the missing module. If it finds one in a string,
 * the job gets a module or a package that it does not need, and `checkSentFiles` still applies to it.
 */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { yieldIfDue } from '@das/bundles';
import { detectLanguage, hasTrait } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { Configuration } from './configuration.js';
import { isInstalled } from './npm-packages.js';
import { findPlugAndPlay } from './plug-and-play.js';
import { listSpecifiers } from './specifiers.js';

const packagePattern = /^(?:@[\w~-][\w.~-]*\/)?[\w~-][\w.~-]*(?=\/|$)/;
/** The worker tries these endings for the path of an import. */
const endings = ['', '.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '.json', '/index.ts', '/index.js'];
/** Only code is followed. A file with data must be named with `--include`. */
const followedPattern = /\.(?:[cm]?[jt]s|json|node)$/;

/** All that a module needs. The paths are absolute. */
export interface ImportGraph {
  /** The module itself, and the modules and JSON files that it imports, directly or through others. */
  readonly modules: readonly string[];
  /** The `package.json` and `tsconfig.json` files that decide how the modules are loaded. */
  readonly configuration: readonly string[];
  /** The names of the packages, each with a file that imports it. */
  readonly packages: ReadonlyArray<{ readonly name: string; readonly by: string }>;
}

interface Search {
  /** The source of the first module, if it is not the content of its file. */
  readonly text?: string | undefined;
  /** Returns whether a module may be sent. The imports of the others are not followed. */
  readonly isWanted?: (path: string) => boolean;
  /** Modules that are needed although nothing imports them. */
  readonly further?: readonly string[];
  readonly onSource?: (path: string, text: string) => void;
}

/** Returns what the module at the absolute path `entry` needs. A missing module is omitted. @throws file system errors. */
export async function followImports(
  entry: string,
  { text, isWanted = () => true, further = [], onSource }: Search = {},
): Promise<ImportGraph> {
  const modules = new Set([entry, ...further]);
  const packages: Array<ImportGraph['packages'][number]> = [];
  const configuration = new Configuration();
  // The loop also visits the modules that it adds.
  for (const by of modules) {
    if (by !== entry && !hasTrait(detectLanguage(by), 'hasTraceableImports')) continue;
    await yieldIfDue();
    configuration.addModule(by);
    const source = (by === entry ? text : undefined) ?? readFileSync(by, 'utf8');
    onSource?.(by, source);
    for (const specifier of listSpecifiers(source)) {
      await yieldIfDue();
      const module = findModule(listPaths(specifier, by, configuration));
      const name = packagePattern.exec(specifier)?.[0];
      if (module !== undefined && isWanted(module)) modules.add(module);
      if (module === undefined && name !== undefined) packages.push({ name, by });
    }
  }
  return { modules: [...modules], configuration: [...configuration.files].filter(isWanted), packages };
}

/** Returns whether a module imports a file, or a package that is installed on this machine. */
export const needsFiles = ({ modules, packages }: ImportGraph): boolean =>
  modules.length > 1 ||
  packages.some(({ name, by }) => isInstalled(name, dirname(by)) || findPlugAndPlay(name, dirname(by)) !== undefined);

/** Returns the paths for which a specifier can stand, without their endings. */
function listPaths(specifier: string, by: string, configuration: Configuration): string[] {
  if (/^\.\.?(?:\/|$)/.test(specifier)) return [resolve(dirname(by), specifier)];
  const aliased = configuration.resolveAlias(specifier, by);
  // The field `imports` of package.json defines the specifiers that begin with `#`.
  return specifier.startsWith('#') ? [...aliased, ...tryOr(() => [createRequire(by).resolve(specifier)], [])] : aliased;
}

function findModule(paths: readonly string[]): string | undefined {
  const candidates = paths.flatMap((path) => [...endings.map((ending) => path + ending), path.replace(/js$/, 'ts')]);
  return candidates.find((path) => followedPattern.test(path) && tryOr(() => statSync(path).isFile(), false));
}
