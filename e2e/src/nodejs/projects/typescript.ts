import { type Projects, createConfig } from '../project.js';
import { dualPackage, settingsPackage } from './javascript.js';

const esm = { 'package.json': { type: 'module' }, 'tsconfig.json': createConfig({ module: 'nodenext' }) };
const commonJs = { 'package.json': {}, 'tsconfig.json': createConfig({ module: 'commonjs' }) };

const price = {
  'src/price.ts': `export interface Price { cents: number }
export const price = (n: number): Price => ({ cents: n * 100 });`,
};
const usePrice = (from: string): string =>
  `import { Price, price } from '${from}'; export const map = (n: number): Price => price(n);`;
const useSettings = {
  ...settingsPackage,
  'src/env.ts': "process.env.REGION = 'north'; export {};",
  'src/job.ts': "import './env.js'; import { region } from 'settings'; export const map = (n: number) => region + n;",
};
const useFields = `class Base { constructor() { Object.assign(this, { size: 7 }); } }
class Box extends Base { size?: number; }
export const map = () => new Box().size ?? 'reset';`;

export const typescriptProjects = {
  'ES modules: an imported interface': { files: { ...esm, ...price, 'src/job.ts': usePrice('./price.js') } },
  'CommonJS: an imported interface': { files: { ...commonJs, ...price, 'src/job.ts': usePrice('./price') } },
  'ES modules: a module sets a variable before a package reads it': { files: { ...esm, ...useSettings } },
  'CommonJS: a module sets a variable before a package reads it': { files: { ...commonJs, ...useSettings } },
  'ES modules: an index that exports types of the project and of a package again': {
    files: {
      ...esm,
      ...price,
      'node_modules/shapes/package.json': { type: 'module', main: 'index.js' },
      'node_modules/shapes/index.js': 'export const sides = 4;',
      'node_modules/shapes/index.d.ts': 'export interface Shape {} export const sides: number;',
      'src/index.ts': "export { Price, price } from './price.js'; export { Shape, sides } from 'shapes';",
      'src/job.ts': "import * as all from './index.js'; export const map = () => Object.keys(all);",
    },
  },
  'ES modules: await, import.meta, import() and a package with two builds': {
    files: {
      ...esm,
      ...dualPackage,
      'src/late.ts': 'export default await Promise.resolve(5);',
      'src/job.ts': `import { build } from 'dual';
const { default: late } = await import('./late.js');
export const map = () => [late, build, typeof require, import.meta.url.split('/').at(-2)];`,
    },
  },
  'ES modules: named and default imports of .cts files': {
    files: {
      ...esm,
      'src/inner.cts': 'export const inner = 2;',
      'src/old.cts': "export * from './inner.cjs'; export const own = 1; export default 'text';",
      'src/job.ts': `import old, { inner, own } from './old.cjs';
export const map = () => [inner, own, old.default];`,
    },
  },
  'ES modules: imports of package.json that name built files': {
    files: {
      ...esm,
      ...price,
      'package.json': { type: 'module', imports: { '#src/*': './dist/src/*.js' } },
      'src/job.ts': usePrice('#src/price'),
    },
  },
  'ES modules: paths': {
    aliases: { '@lib': 'src' },
    files: {
      ...esm,
      ...price,
      'tsconfig.json': createConfig({ module: 'nodenext', paths: { '@lib/*': ['./src/*'] } }),
      'src/job.ts': usePrice('@lib/price.js'),
    },
  },
  'ES modules: standard decorators and using': {
    files: {
      ...esm,
      'tsconfig.json': createConfig({ module: 'nodenext', lib: ['esnext'] }),
      'src/job.ts': `const twice = (method: (n: number) => number, _: ClassMethodDecoratorContext) => (n: number) => 2 * method(n);
class Meter { @twice read(n: number) { return n + 1; } }
export function map(n: number) {
  const steps: unknown[] = [];
  { using _ = { [Symbol.dispose]: () => steps.push('closed') }; steps.push(new Meter().read(n)); }
  return steps;
}`,
    },
  },
  'CommonJS: paths, also in import() and require': {
    aliases: { '~': 'src' },
    files: {
      ...commonJs,
      ...price,
      'tsconfig.json': createConfig({ module: 'commonjs', paths: { '~/*': ['./src/*'] } }),
      'src/job.ts': `import { price } from '~/price';
import same = require('~/price');
export const map = async (n: number) => [price(n), same.price === price, (await import('~/price')).price === price];`,
    },
  },
  'CommonJS: paths that name only the types of a package': {
    files: {
      ...commonJs,
      'tsconfig.json': createConfig({ module: 'commonjs', paths: { '*': ['./types/*'] } }),
      'node_modules/untyped/index.js': 'exports.size = 3;',
      'types/untyped.d.ts': 'export const size: number;',
      'src/job.ts': "import { size } from 'untyped'; export const map = () => size;",
    },
  },
  'CommonJS: a cycle, an index file, JSON, export = and __dirname': {
    files: {
      ...commonJs,
      ...dualPackage,
      'tsconfig.json': createConfig({ module: 'commonjs', resolveJsonModule: true }),
      'src/data.json': { rate: 3 },
      'src/legacy.ts': 'export = (n: number) => n + 1;',
      'src/parts/index.ts': "import { base } from '../job'; export default () => base;",
      'src/job.ts': `import { basename } from 'node:path';
import data from './data.json';
import next = require('./legacy');
import readBase from './parts';
export const base = 10;
export const map = async (n: number) => [readBase(), next(n) * data.rate, basename(__dirname), (await import('dual')).build];`,
    },
  },
  'CommonJS: nodenext keeps import(), and loads a .mts file': {
    files: {
      ...esm,
      ...dualPackage,
      'package.json': { type: 'commonjs' },
      'src/modern.mts': 'export const value: number = await Promise.resolve(8);',
      'src/job.ts': `import { build } from 'dual';
export const map = async () => [build, (await import('dual')).build, (await import('./modern.mjs')).value];`,
    },
  },
  'CommonJS: enums and namespaces in other files': {
    files: {
      ...commonJs,
      'src/codes.d.ts': 'export const enum Code { Ok = 200 }',
      'src/kinds.ts': `export const enum Size { Small = 1, Large = Small * 8 }
export enum Color { Red, Green }
export namespace Units { export const meter = 'm'; }`,
      'src/job.ts': `import { Code } from './codes';
import { Color, Size, Units } from './kinds';
export const map = (n: number) => [Code.Ok, Size.Large, Color[n], Units.meter];`,
    },
  },
  'an outdated JavaScript file next to its source': {
    files: {
      ...esm,
      ...price,
      'src/price.js': "export const price = () => 'outdated';",
      'src/job.ts': usePrice('./price.js'),
    },
  },
  'fields of classes with the target ES2022': { files: { ...commonJs, 'src/job.ts': useFields } },
  'fields of classes with an older target, from a package that tsconfig.json extends': {
    files: {
      'package.json': {},
      'node_modules/base/package.json': {},
      'node_modules/base/tsconfig.json': { compilerOptions: { target: 'es2020', module: 'commonjs' } },
      'tsconfig.json': `// With a comment.
{ "extends": "base/tsconfig.json", "compilerOptions": { "rootDir": ".", "outDir": "dist", }, "include": ["src"] }`,
      'src/job.ts': useFields,
    },
  },
  'JSX with a factory': {
    files: {
      ...commonJs,
      'tsconfig.json': createConfig({ module: 'commonjs', jsx: 'react', jsxFactory: 'tag', noImplicitAny: false }),
      'src/view.tsx': `const tag = (name: string, _: unknown, child: unknown) => [name, child];
export const render = (n: number) => <b>{n}</b>;`,
      'src/job.ts': "export { render as map } from './view';",
    },
  },
} as const satisfies Projects;
