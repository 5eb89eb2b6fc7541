// @tier ci
// Tests that lint rejects each kind of forbidden import or global, and accepts the allowed ones.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import config from '../oxlint.config.mjs';
import { compositionRoot, folders, projects } from './boundaries.mjs';
import { exemptFiles, serviceFolders } from './lint/no-extension.mjs';

const root = new URL('..', import.meta.url).pathname;
const jsPlugins = config.jsPlugins.map((name) => (name.startsWith('.') ? join(root, name) : name));

const run = (folder, args) => spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });

function runOxlint(folder, paths) {
  const { stdout, stderr } = run(folder, ['node_modules/.bin/oxlint', '--format=json', ...paths]);
  assert.match(stdout, new RegExp(`"number_of_files": ${paths.length},`), stdout + stderr);
  return JSON.parse(stdout).diagnostics;
}

function checkImports(folder) {
  const { status, stderr } = run(folder, [join(root, 'tools/lint/imports.mjs')]);
  assert.equal(status, 1, stderr);
  return [...stderr.matchAll(/^ +error ([\w-]+): (\S+)/gm)].map(([, code, filename]) => ({ code, filename }));
}

/** Writes these files into an empty copy of the repository, and returns the findings of lint. */
function lint(files) {
  const folder = mkdtempSync(join(tmpdir(), 'das-lint-'));
  try {
    for (const [file, text] of [...files, ['.oxlintrc.json', JSON.stringify({ ...config, jsPlugins })]]) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), text);
    }
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    return [...runOxlint(folder, [...files.keys()]), ...checkImports(folder)];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The files of all tests. They share one run of lint, because its start takes most of the time. */
const planted = new Map();
let findings;

/** Adds a file with this text. Returns a function that lists the rules that the file, or the folder `reported`, violates. */
function plant(path, text, reported) {
  const file = planted.has(path) ? join(dirname(path), `${planted.size}-${basename(path)}`) : path;
  planted.set(file, text);
  return () => {
    findings ??= lint(planted);
    const rules = findings
      .filter(({ filename }) => filename === (reported ?? file))
      .map(({ code, message }) => code ?? message);
    // The imported modules do not exist, so their values have no types.
    return rules.filter((rule) => !rule.startsWith('typescript(no-unsafe-'));
  };
}

const importRule = 'packages';
const folderRule = 'folders';
const nameRule = 'eslint(no-restricted-imports)';
const globalRule = 'eslint(no-restricted-globals)';
const propertyRule = 'eslint(no-restricted-properties)';
const languageRule = 'languages(no-names)';
const statementRule = 'das(one-statement)';
const mentionRule = 'extension(no-mention)';
const core = 'libs/jobs/store-core/src/core/example.ts';
const kernel = 'libs/foundation/kernel/src/a.ts';
const library = 'libs/jobs/store-core/src/a.ts';
const app = 'apps/executor/src/a.ts';
const page = 'apps/dashboard/src/a.tsx';
const exportFrom = (name) => `export { x } from '${name}';`;

const forbidden = [
  ['a tuple declares two names', app, 'export const [a, b] = [1, 2];', statementRule],
  ['a tuple assigns two fields', app, '[x.a, x.b] = [x.a + 1, x.ab];', statementRule],
  ['void hides an assignment', app, 'export const f = () => void (x.a = 1);', statementRule],
  ['an assertion compares unnamed values', app, 'expect([a, b]).toEqual([1, 2]);', statementRule],
  ['an app tests for a language', app, "export const x = kind !== 'javascript';", languageRule],
  ['an app tests for commands', app, "export const x = 'command' === spec.language;", languageRule],
  ['an app switches over languages', app, "switch (language) { case 'python': break; }", languageRule],
  ['a service branches on the workspace', app, 'export const x = spec.workspace !== undefined;', mentionRule],
  ['a library asks for the mode', library, 'export const x = getMode(spec);', mentionRule],
  ['a comment of a worker mentions it', 'libs/runtime/workers/nodejs/a.mjs', '// Workspace\nexport {};', mentionRule],
  ['kernel imports contracts', kernel, exportFrom('@das/contracts'), importRule],
  ['kernel imports a package', kernel, exportFrom('zod'), importRule],
  ['kernel imports a built-in', kernel, exportFrom('node:path'), 'built-ins'],
  ['contracts imports another package', 'libs/foundation/contracts/src/a.ts', exportFrom('rxjs'), importRule],
  [
    'contracts imports a library above it',
    'libs/foundation/contracts/src/a.ts',
    exportFrom('@das/store-core'),
    importRule,
  ],
  ['a library imports a sibling', library, exportFrom('@das/executor-core'), importRule],
  ['a library imports an app', library, exportFrom('@das/app-executor'), importRule],
  ['a library reaches into a project by path', library, exportFrom('../../kernel/src/index.js'), importRule],
  ['an app imports an app', app, exportFrom('@das/app-election'), importRule],
  ['an app imports an app by path', app, exportFrom('../../election/dist/index.js'), importRule],
  ['an app imports an unlisted library', 'apps/telemetry/src/a.ts', exportFrom('@das/executor-core'), importRule],
  ['a service imports the group workspace', app, exportFrom('@das/workspace-executor'), 'groups'],
  ['a service imports the group launcher', 'apps/telemetry/src/a.ts', exportFrom('@das/supervisor'), 'groups'],
  ['a library imports a group above its own', library, exportFrom('@das/workers'), 'groups'],
  ['an app imports an unlisted package', app, exportFrom('pg'), importRule],
  ['an app imports test fixtures', app, exportFrom('@das/testing'), importRule],
  ['an app imports the bus in memory', app, exportFrom('@das/messaging/testing'), 'fixtures'],
  ['an app imports its own fixtures', app, exportFrom('./testing/y.js'), 'fixtures'],
  ['a core imports a package', core, exportFrom('zod'), importRule],
  ['a core imports a package as a type', core, "export type { z } from 'zod';", importRule],
  ['a core imports a built-in', core, exportFrom('node:path'), 'built-ins'],
  ['a core imports a built-in without prefix', core, exportFrom('path'), 'built-ins'],
  ['a core imports platform', core, exportFrom('@das/platform'), importRule],
  ['a core imports a schema', core, "export { jobSpecSchema } from '@das/contracts';", nameRule],
  [
    'a core imports a value of a library',
    'libs/runtime/workers/src/core/a.ts',
    exportFrom('@das/sandbox'),
    'core-values',
  ],
  ['a folder imports a folder above it', 'libs/jobs/store-core/src/core/a.ts', exportFrom('../ports/y.js'), folderRule],
  [
    'a nested folder imports a folder above its own',
    'libs/jobs/store-core/src/core/deep/a.ts',
    exportFrom('../../database/y.js'),
    folderRule,
  ],
  ['a folder imports its sibling', 'apps/job-splitter/src/leader/a.ts', exportFrom('../grpc/y.js'), folderRule],
  ['a core loads a module', core, "export const x = import('./y.js');", 'core-loads'],
  [
    'a core waits',
    core,
    'export const x = async (): Promise<void> => { await Promise.resolve(); };',
    'oxc(no-async-await)',
  ],
  ['a core uses the console', core, "console.log('x');", globalRule],
  ['a core uses the process', core, 'export const x = process.pid;', globalRule],
  [
    'an app loads an app',
    'apps/node/src/a.ts',
    "export const x = import('../../executor/dist/service.js');",
    importRule,
  ],
  [
    'a computed module name',
    'apps/node/src/a.ts',
    'export const x = (m: string): unknown => import(m);',
    'import(no-dynamic-require)',
  ],
  ['randomness by import', app, "export { randomUUID } from 'node:crypto';", nameRule],
  ['timers by import', app, "export { setTimeout } from 'node:timers/promises';", nameRule],
  ['the environment', app, 'export const x = process.env;', propertyRule],
  ['the environment by import', app, "export { env } from 'node:process';", nameRule],
  ['Math.random', 'libs/jobs/executor-core/src/a.ts', 'export const x = Math.random();', propertyRule],
  ['globalThis.Date', 'libs/jobs/executor-core/src/a.ts', 'export const x = globalThis.Date;', propertyRule],
  ['the page imports a schema', page, "export { jobSpecSchema } from '@das/contracts';", nameRule],
  [
    'a hook in a condition',
    page,
    'export function useX(a: boolean): void { if (a) useX(a); }',
    'react-hooks(rules-of-hooks)',
  ],
  ['an expression that backtracks', app, 'export const x = /^(a+)+$/;', 'regexp(no-super-linear-backtracking)'],
  ...['Date', 'setTimeout', 'setInterval', 'performance', 'crypto'].flatMap((name) => [
    [`${name} in a core`, core, `export const x: unknown = ${name};`, globalRule],
    [`${name} in an app`, app, `export const x: unknown = ${name};`, globalRule],
  ]),
];

const allowed = [
  ['an app tests for another kind of command', app, "export const x = output === 'command';"],
  ['an exempt file mentions the workspace', exemptFiles[0], 'export const workspace = 1;'],
  ['a test of a service mentions it', 'apps/executor/src/a.spec.ts', 'export const workspace = 1;'],
  ['the CLI mentions it', 'apps/cli/src/a.ts', 'export const workspace = 1;'],
  ['a tuple swaps two fields', app, '[x.a, x.b] = [x.b, x.a];'],
  ['an assertion compares a list', app, 'expect([...a, ...b]).toEqual([1, 2]);'],
  ['kernel imports itself', kernel, "export type { Clock } from './time.js';"],
  [
    'contracts imports zod and kernel',
    'libs/foundation/contracts/src/a.ts',
    "export { z } from 'zod';\nexport { DasError } from '@das/kernel';",
  ],
  ['a core imports types of contracts', core, "export type { JobSpec } from '@das/contracts';"],
  [
    'a core imports constants of contracts',
    core,
    "import { limits, jobTransitions } from '@das/contracts';\nexport const x = [limits, jobTransitions];",
  ],
  [
    'a core imports types of a library',
    'libs/runtime/workers/src/core/a.ts',
    "export type { Exit } from '@das/sandbox';",
  ],
  ['a folder imports a folder below it', 'libs/jobs/store-core/src/ports/a.ts', exportFrom('../core/y.js')],
  ['a core imports values of kernel', core, "export { move } from '@das/kernel';"],
  ['a digest', app, "export { createHash } from 'node:crypto';"],
  ['platform reads the time', 'libs/foundation/platform/src/a.ts', 'export const x = [Date.now(), process.env];'],
  ['the composition root loads the apps', compositionRoot, 'export const x = (m: string): unknown => import(m);'],
  [
    'a test uses fixtures and time',
    'libs/jobs/store-core/src/core/a.spec.ts',
    "import fc from 'fast-check';\nimport { x } from '@das/testing';\nexport const y = [fc, x, Date.now()];",
  ],
];

// The files that the cases import by their paths.
const targets = ['ports', 'database', 'core'].map((folder) => `libs/jobs/store-core/src/${folder}/y.ts`);
targets.push('libs/foundation/kernel/src/time.ts', 'apps/job-splitter/src/grpc/y.ts', 'apps/executor/src/testing/y.ts');
for (const path of targets) plant(path, 'export const x = 1;');

describe('cycles', () => {
  const importType = (name) => `export type { X } from '${name}';`;
  plant('libs/foundation/atomic-fs/src/one.ts', importType('./two.js'));
  const ofProduct = plant(
    'libs/foundation/atomic-fs/src/two.ts',
    importType('./one.js'),
    'libs/foundation/atomic-fs/src/one.ts',
  );
  const ofTools = plant('tools/one.mjs', exportFrom('./two.mjs'));
  plant('tools/two.mjs', exportFrom('./one.mjs'));
  it('are forbidden between files, also for types and in tools', () =>
    assert.deepEqual([ofProduct(), ofTools()], [['cycle'], ['cycle']]));

  const nest = (path) => `libs/launcher/slurm/src/core/${path}`;
  const ofFolders = plant(nest('a/first.ts'), importType('../b/first.js'), nest('a'));
  plant(nest('b/second.ts'), importType('../a/second.js'));
  for (const path of ['a/second.ts', 'b/first.ts']) plant(nest(path), 'export type X = 1;');
  it('are forbidden between folders whose files form none', () => assert.deepEqual(ofFolders(), ['folder-cycle']));

  const upwards = plant('tools/three.mjs', exportFrom('../bench/a.mjs'));
  plant('bench/a.mjs', 'export const x = 1;');
  it('cannot begin with a tool that imports a benchmark', () => assert.deepEqual(upwards(), ['order']));
});

describe('boundaries', () => {
  for (const [what, file, text, rule] of forbidden) {
    const listViolations = plant(file, text);
    it(`forbids: ${what}`, () => assert.ok(listViolations().includes(rule), `lint reported: ${listViolations()}`));
  }
  for (const [what, file, text] of allowed) {
    const listViolations = plant(file, text);
    it(`allows: ${what}`, () => assert.deepEqual(listViolations(), []));
  }

  for (const [project, { das }] of Object.entries(projects)) {
    it(`${project}/package.json has the dependencies of the table`, () => {
      const { dependencies = {} } = JSON.parse(readFileSync(`${root}${project}/package.json`, 'utf8'));
      const declared = Object.keys(dependencies).filter((name) => name.startsWith('@das/'));
      assert.deepEqual(declared.sort(), das.map((name) => `@das/${name}`).sort());
    });
  }
});

describe('mentions of workspace jobs in the services', () => {
  const hasMention = (file) => /workspace/i.test(readFileSync(join(root, file), 'utf8'));

  it('are allowed in at most 15 files', () => assert.ok(exemptFiles.length <= 15, `${exemptFiles.length} files`));

  it('exist in each exempt file', () => assert.deepEqual(exemptFiles.filter(hasMention), exemptFiles));

  it('are absent from the Python files, which Oxlint does not read', () => {
    const patterns = serviceFolders.map((folder) => `${folder}/**/*.py`);
    const files = globSync(patterns, { cwd: root, exclude: ['**/node_modules'] });
    assert.notDeepEqual(files, []);
    assert.deepEqual(files.filter(hasMention), []);
  });
});

describe('folders', () => {
  const sources = (folder) =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
      entry.isDirectory() ? sources(join(folder, entry.name)) : [join(folder, entry.name)],
    );

  for (const project of Object.keys(projects)) {
    const source = join(root, project, 'src');

    it(`${project}: the table lists every folder`, () => {
      const found = readdirSync(source, { withFileTypes: true })
        .filter((entry) => entry.isDirectory() && entry.name !== 'testing')
        .map(({ name }) => name);
      assert.deepEqual(Object.keys(folders[project] ?? {}).sort(), found.sort());
    });
  }
});

describe('types', () => {
  const text = `Promise.resolve();
    export const x = [1].filter(async () => true);
    export function check(a: 1 | 2): void { switch (a) { case 1: } }`;
  const wanted = ['no-floating-promises', 'no-misused-promises', 'switch-exhaustiveness-check'];
  const files = Object.keys(projects).map((project) => [project, plant(`${project}/src/typed.ts`, text)]);

  it('enables the type-aware rules for every project', () => {
    for (const [project, listViolations] of files) {
      assert.deepEqual(
        listViolations().sort(),
        wanted.map((rule) => `typescript(${rule})`),
        project,
      );
    }
  });
});
