import { readFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import type { FoundFile } from '@das/bundles';
import { detectLanguage } from '@das/contracts';

/*
 * A pattern finds the imports, because a parser would need to know every syntax of TypeScript. A wrong match is harmless: at most, it sends
 * an installed package that the script does not need.
 */
const importPattern = /\b(?:from|import|(?:import|require|resolve)\s*\()\s*['"`]([^'"`\s]+)['"`]/g;
/** Lines of comments, and imports that disappear with the types. */
const skippedPattern = /^[ \t]*(?:\/\/|\* ).*|\b(?:import|export)\s+type\s[\w\s{},*$]+['"][^'"]+['"]/gm;
const packagePattern = /^(?:@[\w~-][\w.~-]*\/)?[\w~-][\w.~-]*(?=\/|$)/;
/** The worker tries these endings for the path of a relative import. */
const endings = ['', '.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '/index.ts', '/index.js'];

/** A package, and the file that imports it. */
export interface PackageImport {
  readonly name: string;
  readonly by: FoundFile;
}

/** Returns the packages that a script imports, directly or through its modules among `files`. @throws file system errors. */
export async function findImports(script: FoundFile, files: readonly FoundFile[]): Promise<PackageImport[]> {
  const modules = new Map(
    files.filter(({ path }) => detectLanguage(path) === 'javascript').map((file) => [file.path, file]),
  );
  const imports: PackageImport[] = [];
  const reached = new Set([script]);
  for (const by of reached) {
    const text = (await readFile(by.full, 'utf8')).replace(skippedPattern, '');
    for (const [, specifier = ''] of text.matchAll(importPattern)) {
      const name = packagePattern.exec(specifier)?.[0];
      const module = specifier.startsWith('.') ? findModule(modules, posix.join(by.path, '..', specifier)) : undefined;
      if (module !== undefined) reached.add(module);
      if (name !== undefined && name !== 'das' && !isBuiltin(specifier)) imports.push({ name, by });
    }
  }
  return imports;
}

function findModule(modules: ReadonlyMap<string, FoundFile>, path: string): FoundFile | undefined {
  const candidates = [...endings.map((ending) => posix.normalize(path + ending)), path.replace(/js$/, 'ts')];
  return candidates.map((candidate) => modules.get(candidate)).find((file) => file !== undefined);
}
