// Tests that lint rejects each kind of forbidden import or global, and accepts the allowed ones.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { before, describe, it } from 'node:test';
import { ESLint } from 'eslint';
import tseslint from 'typescript-eslint';
import { compositionRoot, folders, projects } from './boundaries.mjs';

const root = new URL('..', import.meta.url).pathname;
const core = 'libs/store/src/core/example.ts';
let eslint;
before(() => {
  // The tests check the text of files that do not exist. ESLint has no type information for such files, so the rules that need it are
  // disabled here. The rules for imports do not need it.
  const overrideConfig = tseslint.config({ files: ['**/*.ts'], extends: [tseslint.configs.disableTypeChecked] });
  eslint = new ESLint({ cwd: root, overrideConfig });
});

/** Returns the IDs of the rules that this text would violate as the content of the file. */
async function violatedRules(filePath, text) {
  const [result] = await eslint.lintText(`${text}\n`, { filePath: `${root}${filePath}` });
  assert.equal(result.fatalErrorCount, 0, JSON.stringify(result.messages));
  return result.messages.map((message) => message.ruleId).filter((rule) => !/no-unused|no-empty|prettier/.test(rule));
}

const importRule = '@typescript-eslint/no-restricted-imports';
const folderRule = 'no-restricted-imports';
const syntaxRule = 'no-restricted-syntax';
const kernel = 'libs/kernel/src/a.ts';
const library = 'libs/store/src/a.ts';
const app = 'apps/executor/src/a.ts';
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
    exportFrom('../../memory/y.js'),
    folderRule,
  ],
  ['a folder imports its sibling', 'apps/job-splitter/src/leader/a.ts', exportFrom('../api/y.js'), folderRule],
  ['a core loads a module', core, "export const x = import('./y.js');", syntaxRule],
  ['a core waits', core, 'export const x = async (): Promise<void> => { await Promise.resolve(); };', syntaxRule],
  ['a core uses the console', core, "console.log('x');", 'no-restricted-globals'],
  ['a core uses the process', core, 'export const x = process.pid;', 'no-restricted-globals'],
  [
    'an app loads an app',
    'apps/node/src/a.ts',
    "export const x = import('../../executor/dist/service.js');",
    syntaxRule,
  ],
  ['a computed module name', 'apps/node/src/a.ts', 'export const x = (m: string): unknown => import(m);', syntaxRule],
  ['randomness by import', app, "export { randomUUID } from 'node:crypto';", importRule],
  ['timers by import', app, "export { setTimeout } from 'node:timers/promises';", importRule],
  ['the environment', app, 'export const x = process.env;', 'no-restricted-properties'],
  ['the environment by import', app, "export { env } from 'node:process';", importRule],
  ['Math.random', 'libs/execution/src/a.ts', 'export const x = Math.random();', 'no-restricted-properties'],
  ['globalThis.Date', 'libs/execution/src/a.ts', 'export const x = globalThis.Date;', 'no-restricted-properties'],
  ...['Date', 'setTimeout', 'setInterval', 'performance', 'crypto'].flatMap((name) => [
    [`${name} in a core`, core, `export const x: unknown = ${name};`, 'no-restricted-globals'],
    [`${name} in an app`, app, `export const x: unknown = ${name};`, 'no-restricted-globals'],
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
  ['a folder imports a folder below it', 'libs/store/src/memory/a.ts', exportFrom('../core/y.js')],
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
    it(`forbids: ${what}`, async () => assert.ok((await violatedRules(file, text)).includes(rule), 'lint accepted it'));
  }
  for (const [what, file, text] of allowed) {
    it(`allows: ${what}`, async () => assert.deepEqual(await violatedRules(file, text), []));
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
    const files = sources(source).filter((file) => file.endsWith('.ts'));

    it(`${project}: the table lists every folder`, () => {
      const found = readdirSync(source, { withFileTypes: true })
        .filter((entry) => entry.isDirectory() && entry.name !== 'testing')
        .map(({ name }) => name);
      assert.deepEqual(Object.keys(folders[project] ?? {}).sort(), found.sort());
    });

    it(`${project}: no folder has more than 25 files`, () => {
      const counts = new Map();
      for (const file of files) counts.set(dirname(file), (counts.get(dirname(file)) ?? 0) + 1);
      assert.deepEqual(
        [...counts].filter(([, count]) => count > 25),
        [],
      );
    });
  }
});

it('enables the type-aware rules for every project', async () => {
  const wanted = [
    'no-floating-promises',
    'consistent-type-imports',
    'switch-exhaustiveness-check',
    'no-misused-promises',
  ];
  const plain = new ESLint({ cwd: root });
  for (const project of Object.keys(projects)) {
    const { rules } = await plain.calculateConfigForFile(`${root}${project}/src/index.ts`);
    for (const rule of wanted) assert.equal(rules[`@typescript-eslint/${rule}`]?.[0], 2, `${rule} in ${project}`);
  }
});
