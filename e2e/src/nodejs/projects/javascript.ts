import type { Projects } from '../project.js';

/** A package that reads an environment variable while it is imported. */
export const settingsPackage = {
  'node_modules/settings/package.json': { name: 'settings', version: '1.0.0' },
  'node_modules/settings/index.js': "exports.region = process.env.REGION ?? 'default';",
  'node_modules/settings/index.d.ts': 'export const region: string;',
};

/** A package with one build for `import` and one for `require`. */
export const dualPackage = {
  'node_modules/dual/package.json': { exports: { types: './index.d.ts', import: './a.mjs', require: './b.cjs' } },
  'node_modules/dual/a.mjs': "export const build = 'import';",
  'node_modules/dual/b.cjs': "exports.build = 'require';",
  'node_modules/dual/index.d.ts': 'export const build: string;',
};

export const javascriptProjects = {
  'JavaScript: a module sets a variable before a package reads it': {
    entry: 'job.js',
    files: {
      ...settingsPackage,
      'package.json': { type: 'module' },
      'env.js': "process.env.REGION = 'north';",
      'job.js': "import './env.js'; import { region } from 'settings'; export const map = (n) => region + n;",
    },
  },
  'JavaScript: live bindings, and a cycle through the script': {
    entry: 'job.mjs',
    files: {
      'count.mjs': `import { step } from './job.mjs';
export let count = 0;
export const set = (n) => { count = n * step(); };`,
      'job.mjs': `import { count, set } from './count.mjs';
export function step() { return 3; }
export const map = (n) => { set(n + 1); return count; };`,
    },
  },
  'JavaScript: CommonJS with a cycle, JSON and import()': {
    entry: 'job.js',
    files: {
      ...dualPackage,
      'data.json': { rate: 2 },
      'back.js': "exports.name = require('./job.js').early;",
      'job.js': `exports.early = 'early';
const { name } = require('./back');
exports.map = async (n) => [name, n * require('./data').rate, require('dual').build, (await import('dual')).build];`,
    },
  },
  'JavaScript: imports of package.json, import.meta and await': {
    entry: 'src/job.js',
    files: {
      'package.json': { name: 'own', type: 'module', imports: { '#lib/*': './lib/*.js' }, exports: './lib/rate.js' },
      'lib/rate.js': 'export default await Promise.resolve(4);',
      'src/data.json': [5, 6],
      'src/job.js': `import rate from '#lib/rate';
import same from 'own';
import data from './data.json' with { type: 'json' };
export const map = (n) => [rate, same, data[n], import.meta.resolve('#lib/rate').split('/').slice(-2)];`,
    },
  },
  'JavaScript: the default export of compiled CommonJS, and one instance for import and require': {
    entry: 'job.mjs',
    files: {
      'old.cjs': "Object.defineProperty(exports, '__esModule', { value: true }); exports.default = 1; exports.b = {};",
      'job.mjs': `import { createRequire } from 'node:module';
import old, { b } from './old.cjs';
const require = createRequire(import.meta.url);
export const map = () => [old, b === require('./old.cjs').b];`,
    },
  },
} as const satisfies Projects;
