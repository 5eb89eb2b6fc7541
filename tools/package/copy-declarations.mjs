// Copies the declarations of the TypeScript client into its package.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';
import ts from 'typescript';

const root = resolve(import.meta.dirname, '../..');

/** The files that stand for private packages. The caller writes the file for `@das/contracts`. */
const standIns = { '@das/api-client': 'api-client', '@das/contracts': 'contracts' };

/** Returns the name of the file that `importer` means, or undefined for a public package. */
function findImported(importer, specifier) {
  if (specifier.startsWith('.')) return posix.join(posix.dirname(importer), specifier.replace(/\.js$/, ''));
  if (specifier in standIns || !specifier.startsWith('@das/')) return standIns[specifier];
  throw new Error(`the public types in ${importer}.ts need the private package ${specifier}; mark them as @internal`);
}

/**
 * Copies a file of declarations and the files that it imports. `name` is its path below sdk/typescript/src, without the extension. Imports of
 * private packages become imports of files.
 */
export function copyDeclarations(folder, name) {
  const target = join(folder, `${name}.d.ts`);
  if (existsSync(target)) return;
  const source = name === 'api-client' ? 'libs/clients/api-client/dist/errors' : `sdk/typescript/dist/${name}`;
  const text = readFileSync(join(root, `${source}.d.ts`), 'utf8').replace(/^\/\/# sourceMappingURL.*/m, '');
  // The compiler skips the imports in the examples of comments.
  const specifiers = ts.preProcessFile(text).importedFiles.map(({ fileName }) => fileName);
  const toRoot = posix.relative(posix.dirname(name), '.') || '.';
  const replaceStandIn = (all, specifier) => (specifier in standIns ? `'${toRoot}/${standIns[specifier]}.js'` : all);
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, text.replaceAll(/['"](@das\/[\w-]+)['"]/g, replaceStandIn));
  for (const imported of specifiers.flatMap((specifier) => findImported(name, specifier) ?? []))
    copyDeclarations(folder, imported);
}
