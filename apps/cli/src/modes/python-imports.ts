/* Follows the imports of a Python script through the modules of its project. It starts no interpreter, which would delay each job. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { tryOr } from '@das/kernel';
import type { WorkspaceManifest } from '@das/local-workspaces';

export type PythonSetup = Pick<WorkspaceManifest, 'folder' | 'variables' | 'interpreter' | 'modulePath'>;

const importPattern = /(?:^|[;:])[ \t]*(?:from[ \t]+(\S+)[ \t]+)?import\b[ \t]*(\([^)]*\)|[^\n;]+)/gm;
const callPattern = /\b(?:import_module|__import__)\(\s*['"]([^'"]+)['"]/g;
const installedPattern = /\/lib(64)?\/python\d[^/]*(\/|$)|-packages(\/|$)/;

const readText = (path: string): string => tryOr(() => readFileSync(path, 'utf8'), '');
const isFile = (path: string): boolean =>
  tryOr(() => statSync(path, { throwIfNoEntry: false })?.isFile(), false) === true;

/** Returns the script at the absolute path `entry`, and the modules that it imports, directly or through others. */
export function followPythonImports(entry: string, setup: PythonSetup): string[] {
  const { folder, variables, interpreter, modulePath = [] } = setup;
  const given = [dirname(entry), folder, ...modulePath, ...(variables['PYTHONPATH']?.split(':') ?? [])];
  const roots = new Set([...given.map((path) => resolve(folder, path)), ...listEditableRoots(interpreter)]);
  const modules = new Set([entry]);
  // The loop also visits the modules that it adds.
  for (const by of modules) {
    const text = readText(by)
      .replaceAll(/\\\r?\n/g, ' ')
      .replaceAll(/(^|\s)#.*/gm, '');
    for (const root of listAddedRoots(text, by, folder)) roots.add(root);
    const own = [...roots].filter((root) => !installedPattern.test(root));
    for (const name of new Set(listImportedNames(text)))
      for (const path of findModules(name, by, own)) modules.add(path);
  }
  return [...modules];
}

/** In `from a import b`, the second name can be a module too. */
function listImportedNames(text: string): string[] {
  const imported = [...text.matchAll(importPattern)].flatMap(([, from, list = '']) => {
    const names = list.split(',').flatMap((part) => /[\p{ID_Continue}.]+/u.exec(part)?.[0] ?? []);
    return from === undefined ? names : [from, ...names.map((name) => from.replace(/[^.]$/, '$&.') + name)];
  });
  return [...imported, ...[...text.matchAll(callPattern)].map(([, name]) => name!)];
}

/** Returns the file of a module and those of its packages. */
function findModules(name: string, by: string, roots: readonly string[]): string[] {
  const dots = /^\.*/.exec(name)![0].length;
  const parts = name.slice(dots).split('.').filter(Boolean);
  const bases = dots === 0 ? roots : [resolve(by, '../'.repeat(dots))];
  const paths = bases.flatMap((base) => parts.map((_, at) => join(base, ...parts.slice(0, at + 1))));
  const ownPackage = dots === 0 ? [] : [`${bases[0]}/__init__.py`];
  return [...ownPackage, ...paths.flatMap((path) => [`${path}.py`, `${path}/__init__.py`])].filter(isFile);
}

/** Returns the folders for which a line such as `sys.path.insert(0, Path(__file__).parent.parent / 'lib')` can stand. */
function listAddedRoots(text: string, by: string, folder: string): string[] {
  const bases = [folder, dirname(by), resolve(by, '../..'), resolve(by, '../../..')];
  return (text.match(/\bsys\.path\s*(\.(insert|append|extend)|\[|\+?=).*/g) ?? []).flatMap((line) => {
    const names = [...line.matchAll(/(['"])(.*?)\1/g)].map(([, , name]) => name!);
    return bases.flatMap((base) => [resolve(base, ...names), ...names.map((name) => resolve(base, name))]);
  });
}

/** `pip install -e` names the folder of a project in a file `.pth`, or its packages in a generated finder. */
function listEditableRoots(interpreter: string | undefined): string[] {
  if (interpreter === undefined) return [];
  const cwd = resolve(interpreter, '../..');
  const files = tryOr(() => globSync('lib/python*/site-packages/{*.pth,__editable__*.py}', { cwd }), []);
  return files.flatMap((file) => {
    const text = readText(join(cwd, file));
    if (file.endsWith('.pth')) return text.match(/^\/.*/gm) ?? [];
    return [...(/^MAPPING\b.*/m.exec(text)?.[0] ?? '').matchAll(/'(\/.*?)'/g)].map(([, path]) => dirname(path!));
  });
}
