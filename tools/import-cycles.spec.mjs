// @needs git
// Checks that the imports of the repository have no cycle between files, folders or projects. Imports of types count too,
// and in Python those inside functions.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { it } from 'node:test';
import ts from 'typescript';

const root = join(import.meta.dirname, '..');
const allFiles = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((file) => existsSync(join(root, file)));
const files = allFiles.filter((file) => /(?<!\.d)\.(?:tsx?|[cm]?js)$/.test(file));
/** Returns the same name for a source file and its compiled file. */
const toModule = (path) => path.replace('/dist/', '/src/').replace(/\.\w+$/, '');
const modules = new Map(files.map((file) => [toModule(file), file]));

/** Returns the source file that `file` imports with this name, or undefined for a package of others. */
function resolveImport(file, name) {
  if (name.startsWith('.')) return modules.get(toModule(join(dirname(file), name)));
  const [scope, library, entry = 'index'] = name.split('/');
  if (scope !== '@das') return undefined;
  return modules.get(`libs/${library}/src/${entry}`) ?? modules.get(`tools/${library}/src/${entry}`);
}

/** All imports, as pairs of files. */
const imports = files.flatMap((file) =>
  ts
    .preProcessFile(readFileSync(join(root, file), 'utf8'), true, true)
    .importedFiles.map(({ fileName }) => [file, resolveImport(file, fileName)])
    .filter(([, target]) => target !== undefined),
);

/** All imports between Python files, as pairs of files. */
const pythonImports = JSON.parse(
  execFileSync('python3', ['tools/python-imports.py', ...allFiles.filter((file) => file.endsWith('.py'))], {
    cwd: root,
    encoding: 'utf8',
  }),
);

/** Returns one cycle of the graph with these edges as a path, or an empty list. */
function findCycle(edges) {
  const graph = new Map();
  for (const [from, to] of edges) graph.set(from, (graph.get(from) ?? new Set()).add(to));
  const visited = new Set();
  const visit = (nodes, path) => {
    for (const node of nodes) {
      if (path.includes(node)) return [...path.slice(path.indexOf(node)), node];
      if (visited.has(node)) continue;
      visited.add(node);
      const cycle = visit(graph.get(node) ?? [], [...path, node]);
      if (cycle.length > 0) return cycle;
    }
    return [];
  };
  return visit(graph.keys(), []);
}

/**
 * Returns the edge between the two neighboring folders that an import connects. For example, an import from `libs/a/src/x.ts` to
 * `libs/b/src/y.ts` connects `libs/a` and `libs/b`. A file directly in `src` counts as a folder. Tests count only between the top-level
 * folders, because the fixtures of a library import that library.
 */
function toFolderEdges(pair) {
  const [from, to] = pair.map((file) => file.split('/'));
  const depth = from.findIndex((name, index) => name !== to[index]) + 1;
  const isTest = /\.(?:spec|contract|fixture|scenario)\.|\/src\/testing\//.test(pair[0]);
  const areFolders = (depth < from.length && depth < to.length) || from[depth - 2] === 'src';
  return areFolders && (!isTest || depth === 1) ? [[from, to].map((path) => path.slice(0, depth).join('/'))] : [];
}

it('no files import each other in a cycle', () => assert.deepEqual(findCycle(imports), []));

it('no Python modules import each other in a cycle', () => assert.deepEqual(findCycle(pythonImports), []));

it('the check sees Python imports in functions, for types, of modules, and from other packages', () => {
  const edges = pythonImports.map((pair) => pair.map((file) => basename(file, '.py')).join(' '));
  for (const edge of ['worker locks', 'state started', 'command failures', 'command json_types'])
    assert.ok(edges.includes(edge), edge);
});

it('no folders or projects import each other in a cycle', () =>
  assert.deepEqual(findCycle(imports.flatMap(toFolderEdges)), []));

it('the check sees imports by path and by package name, and finds a cycle that only the folders have', () => {
  const edges = imports.flatMap(toFolderEdges).map(String);
  for (const edge of ['libs/store,libs/kernel', 'e2e,tools', 'bench,libs']) assert.ok(edges.includes(edge), edge);
  const pairs = [
    ['bench/a.mjs', 'tools/b.mjs'],
    ['tools/c.mjs', 'bench/d.mjs'],
  ];
  assert.deepEqual(findCycle(pairs), []);
  assert.deepEqual(findCycle(pairs.flatMap(toFolderEdges)), ['bench', 'tools', 'bench']);
});
