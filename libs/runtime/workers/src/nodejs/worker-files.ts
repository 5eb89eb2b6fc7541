import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { locateFile } from '@das/kernel/installation';

/** The folder with the files of the worker. */
const folder = locateFile('libs/runtime/workers/nodejs');

/** The worker's modules. The first one is the entry point. */
const modules = [
  'main',
  'addons',
  'batches',
  'channel',
  'clean-up',
  'compiler',
  'contexts',
  'encode',
  'ending',
  'exact',
  'failures',
  'files',
  'formats',
  'hooks',
  'inspecting',
  'item-timer',
  'keys',
  'libraries',
  'loader',
  'locks',
  'mapping',
  'objects',
  'open-promises',
  'outcomes',
  'output-folder',
  'overlap',
  'overlap-items',
  'pairs',
  'places',
  'prints',
  'programs',
  'rebuilds',
  'records',
  'retrying',
  'script',
  'sources',
  'splitting',
  'spill',
  'questions',
  'state',
  'steps',
  'tracing',
  'tsconfig-files',
  'uncaught',
] as const;

const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

/**
 * Returns the worker's first frame. The frame contains the modules, because the user account of the worker possibly cannot read their
 * folder.
 */
export const readNodeStart = (): { entry: string; modules: ReadonlyArray<readonly [name: string, text: string]> } => ({
  entry: modules[0],
  modules: modules.map((name) => [name, read(`${name}.mjs`)]),
});

export const readNodeBootstrap = (): string => read('bootstrap.cjs');

/** Libraries that only some scripts need. A worker requests a library when it needs it for the first time. */
const libraries: ReadonlyMap<string, string> = new Map([
  ['acorn', 'acorn'],
  ['cjs-module-lexer', 'cjs-module-lexer'],
  // TypeScript 6 is the last version that is written in JavaScript.
  ['typescript', '@typescript/old'],
]);
const texts = new Map<string, Buffer>();

/** Returns the text of a library and caches it. Returns undefined for an unknown name. */
export function readHelperFile(name: string): Buffer | undefined {
  const library = libraries.get(name);
  if (library === undefined) return undefined;
  const text = texts.get(name) ?? readFileSync(createRequire(locateFile('package.json')).resolve(library));
  texts.set(name, text);
  return text;
}
