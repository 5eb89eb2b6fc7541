// Tests that lint rejects each kind of forbidden import or global, and accepts the allowed ones.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import config from '../oxlint.config.mjs';
import { compositionRoot, folders, projects } from './boundaries.mjs';

const root = new URL('..', import.meta.url).pathname;

/** Writes these files into an empty copy of the repository, and returns the findings of lint. */
function lint(files) {
  const folder = mkdtempSync(join(tmpdir(), 'das-lint-'));
  try {
    for (const [file, text] of [...files, ['.oxlintrc.json', JSON.stringify(config)]]) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), text);
    }
    for (const path of ['node_modules', 'tools/lint-plugin.mjs']) symlinkSync(join(root, path), join(folder, path));
    const args = ['node_modules/.bin/oxlint', '--format=json', ...files.keys()];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
    assert.match(stdout, new RegExp(`"number_of_files": ${files.size},`), stdout + stderr);
    return JSON.parse(stdout).diagnostics;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The files of all tests. They share one run of lint, because its start takes most of the time. */
const planted = new Map();
let findings;

/** Adds a file with this text. Returns a function that lists the rules that the file violates. */
function plant(path, text) {
  const file = planted.has(path) ? join(dirname(path), `${planted.size}-${basename(path)}`) : path;
  planted.set(file, text);
  return () => {
    findings ??= lint(planted);
    const rules = findings.filter(({ filename }) => filename === file).map(({ code, message }) => code ?? message);
    // The imported modules do not exist, so their values have no types.
    return rules.filter((rule) => !rule.startsWith('typescript(no-unsafe-'));
  };
}

const importRule = 'das(imports)';
const folderRule = 'das(folders)';
const syntaxRule = 'das(syntax)';
const globalRule = 'eslint(no-restricted-globals)';
const propertyRule = 'eslint(no-restricted-properties)';
const core = 'libs/store/src/core/example.ts';
const kernel = 'libs/kernel/src/a.ts';
const library = 'libs/store/src/a.ts';
const app = 'apps/executor/src/a.ts';
const page = 'apps/dashboard/src/a.tsx';
const exportFrom = (name) => `export { x } from '${name}';`;

const forbidden = [
  ['kernel imports contracts', kernel, exportFrom('@das/contracts'), importRule],
  ['kernel imports a package', kernel, exportFrom('zod'), importRule],
  ['kernel imports a built-in', kernel, exportFrom('node:path'), importRule],
  ['contracts imports another package', 'libs/contracts/src/a.ts', exportFrom('rxjs'), importRule],
  ['contracts imports a library above it', 'libs/contracts/src/a.ts', exportFrom('@das/store'), importRule],
  ['a library imports a sibling', library, exportFrom('@das/execution'), importRule],
  ['a library imports an app', library, exportFrom('@das/app-executor'), importRule],
  ['a library reaches into a project by path', library, exportFrom('../../kernel/src/index.js'), importRule],
  ['an app imports an app', app, exportFrom('@das/app-election'), importRule],
  ['an app imports an app by path', app, exportFrom('../../election/dist/index.js'), importRule],
  ['an app imports an unlisted library', 'apps/telemetry/src/a.ts', exportFrom('@das/execution'), importRule],
  ['an app imports an unlisted package', app, exportFrom('pg'), importRule],
  ['an app imports test fixtures', app, exportFrom('@das/testing'), importRule],
  ['an app imports the bus in memory', app, exportFrom('@das/messaging/testing'), importRule],
  ['an app imports its own fixtures', app, exportFrom('./testing/y.js'), importRule],
  ['a core imports a package', core, exportFrom('zod'), importRule],
  ['a core imports a package as a type', core, "export type { z } from 'zod';", importRule],
  ['a core imports a built-in', core, exportFrom('node:path'), importRule],
  ['a core imports a built-in without prefix', core, exportFrom('path'), importRule],
  ['a core imports platform', core, exportFrom('@das/platform'), importRule],
  ['a core imports a schema', core, "export { jobSpecSchema } from '@das/contracts';", importRule],
  ['a core imports a value of a library', 'libs/workers/src/core/a.ts', exportFrom('@das/sandbox'), importRule],
  ['a folder imports a folder above it', 'libs/store/src/core/a.ts', exportFrom('../ports/y.js'), folderRule],
  [
    'a nested folder imports a folder above its own',
    'libs/store/src/core/deep/a.ts',
    exportFrom('../../database/y.js'),
    folderRule,
  ],
  ['a folder imports its sibling', 'apps/job-splitter/src/leader/a.ts', exportFrom('../api/y.js'), folderRule],
  ['a core loads a module', core, "export const x = import('./y.js');", syntaxRule],
  ['a core waits', core, 'export const x = async (): Promise<void> => { await Promise.resolve(); };', syntaxRule],
  ['a core uses the console', core, "console.log('x');", globalRule],
  ['a core uses the process', core, 'export const x = process.pid;', globalRule],
  [
    'an app loads an app',
    'apps/node/src/a.ts',
    "export const x = import('../../executor/dist/service.js');",
    syntaxRule,
  ],
  ['a computed module name', 'apps/node/src/a.ts', 'export const x = (m: string): unknown => import(m);', syntaxRule],
  ['randomness by import', app, "export { randomUUID } from 'node:crypto';", importRule],
  ['timers by import', app, "export { setTimeout } from 'node:timers/promises';", importRule],
  ['the environment', app, 'export const x = process.env;', propertyRule],
  ['the environment by import', app, "export { env } from 'node:process';", importRule],
  ['Math.random', 'libs/execution/src/a.ts', 'export const x = Math.random();', propertyRule],
  ['globalThis.Date', 'libs/execution/src/a.ts', 'export const x = globalThis.Date;', propertyRule],
  ['the page imports a schema', page, "export { jobSpecSchema } from '@das/contracts';", importRule],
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
  ['kernel imports itself', kernel, "export type { Clock } from './time.js';"],
  [
    'contracts imports zod and kernel',
    'libs/contracts/src/a.ts',
    "export { z } from 'zod';\nexport { DasError } from '@das/kernel';",
  ],
  ['a core imports types of contracts', core, "export type { JobSpec } from '@das/contracts';"],
  [
    'a core imports constants of contracts',
    core,
    "import { limits, jobTransitions } from '@das/contracts';\nexport const x = [limits, jobTransitions];",
  ],
  ['a core imports types of a library', 'libs/workers/src/core/a.ts', "export type { Exit } from '@das/sandbox';"],
  ['a folder imports a folder below it', 'libs/store/src/ports/a.ts', exportFrom('../core/y.js')],
  ['a core imports values of kernel', core, "export { move } from '@das/kernel';"],
  ['a digest', app, "export { createHash } from 'node:crypto';"],
  ['platform reads the time', 'libs/platform/src/a.ts', 'export const x = [Date.now(), process.env];'],
  ['the composition root loads the apps', compositionRoot, 'export const x = (m: string): unknown => import(m);'],
  [
    'a test uses fixtures and time',
    'libs/store/src/core/a.spec.ts',
    "import fc from 'fast-check';\nimport { x } from '@das/testing';\nexport const y = [fc, x, Date.now()];",
  ],
];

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
