// The layouts that the Nest CLI, Nx and pnpm create.
import { type Projects, createConfig } from '../project.js';

const packages = ['@nestjs/common', '@nestjs/core', 'reflect-metadata', 'rxjs'];
const decorators = { experimentalDecorators: true, emitDecoratorMetadata: true };
const nestOptions = { ...decorators, module: 'nodenext', isolatedModules: true, target: 'es2023' };

const rates = `import { Injectable } from '@nestjs/common';
export interface Rate { readonly percent: number }
@Injectable()
export class Rates { find(): Rate { return { percent: 19 }; } }`;

/** Returns a script whose provider gets `Rates` from the module `from`. */
const useRates = (from: string): string => `import 'reflect-metadata';
import { Injectable, Module, OnModuleInit } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Rate, Rates } from '${from}';
@Injectable()
class Taxes implements OnModuleInit {
  private rate!: Rate;
  constructor(private readonly rates: Rates) {}
  onModuleInit() { this.rate = this.rates.find(); }
  add(n: number) { return n * this.rate.percent; }
}
@Module({ providers: [Rates, Taxes] })
class AppModule {}
const context = NestFactory.createApplicationContext(AppModule, { logger: false, abortOnError: false });
export const map = async (n: number) => (await context).get(Taxes).add(n);`;

const createNestFiles = (type: string) => ({
  'package.json': { type },
  'tsconfig.json': createConfig(nestOptions),
  'tsconfig.build.json': { extends: './tsconfig.json', exclude: ['**/*spec.ts'] },
  'src/rates.service.ts': rates,
  'src/job.ts': useRates('./rates.service.js'),
});

const store = 'node_modules/.pnpm';

export const layoutProjects = {
  'Nest CLI: CommonJS': { packages, config: 'tsconfig.build.json', files: createNestFiles('commonjs') },
  'Nest CLI: ES modules': { packages, config: 'tsconfig.build.json', files: createNestFiles('module') },
  'Nest CLI: a monorepo with a library': {
    packages,
    entry: 'apps/api/src/job.ts',
    config: 'apps/api/tsconfig.app.json',
    aliases: { '@app/rates': 'libs/rates/src' },
    files: {
      'package.json': {},
      'tsconfig.json': createConfig({ ...nestOptions, paths: { '@app/rates': ['./libs/rates/src'] } }),
      'apps/api/tsconfig.app.json': { extends: '../../tsconfig.json', include: ['src/**/*'] },
      'apps/api/src/job.ts': useRates('@app/rates'),
      'libs/rates/src/index.ts': "export * from './rates.service';",
      'libs/rates/src/rates.service.ts': rates,
    },
  },
  'Nest CLI 10: TypeScript 5 with baseUrl, and without esModuleInterop': {
    isOld: true,
    aliases: { 'src/label': 'src/label' },
    files: {
      'package.json': {},
      'node_modules/typescript/package.json': { version: '5.1.3' },
      'node_modules/pad/index.js': "module.exports = (n) => '0' + n;",
      'node_modules/pad/index.d.ts': 'declare function pad(n: number): string; declare namespace pad {} export = pad;',
      'tsconfig.json': createConfig({ module: 'commonjs', target: 'es2021', baseUrl: './', types: [] }),
      'src/label.ts': "import * as pad from 'pad'; export const label = (n: number) => pad(n);",
      'src/job.ts': "import { label } from 'src/label'; export const map = (n: number) => label(n);",
    },
  },
  'Nest: the metadata of enums, aliases and interfaces from other files': {
    packages: ['reflect-metadata'],
    files: {
      'package.json': { type: 'module' },
      'tsconfig.json': createConfig({ ...decorators, module: 'nodenext' }),
      'node_modules/web/package.json': { types: 'index.d.ts' },
      'node_modules/web/index.d.ts': 'export interface Request { url: string }',
      'src/types.ts': `export enum Role { Admin = 'admin' }
export type Id = number;
export type Tags = string[];
export interface Address { city: string }
export class Team {}`,
      'src/job.ts': `import 'reflect-metadata';
import { Request } from 'web';
import { Address, Id, Role, Tags, Team } from './types.js';
const types: string[] = [];
const Column = (target: object, key: string) => void types.push(Reflect.getMetadata('design:type', target, key).name);
export class User {
  @Column role!: Role; @Column id!: Id; @Column tags!: Tags; @Column address!: Address; @Column team!: Team;
  @Column request!: Request; @Column born!: Date; @Column later!: Promise<string>; @Column note!: string | null;
  @Column list!: Array<string>; @Column byName!: Record<string, number>; @Column bytes!: Buffer;
}
export const map = () => types;`,
    },
  },
  'Nx: paths in tsconfig.base.json, and options in tsconfig.app.json': {
    packages,
    entry: 'apps/api/src/job.ts',
    config: 'apps/api/tsconfig.app.json',
    aliases: { '@shop/rates': 'libs/rates/src/index' },
    files: {
      'package.json': {},
      'tsconfig.base.json': createConfig({ module: 'esnext', paths: { '@shop/rates': ['./libs/rates/src/index.ts'] } }),
      'apps/api/tsconfig.json': {
        extends: '../../tsconfig.base.json',
        files: [],
        include: [],
        references: [{ path: './tsconfig.spec.json' }, { path: './tsconfig.app.json' }],
      },
      'apps/api/tsconfig.spec.json': { extends: './tsconfig.json', include: ['src/**/*.spec.ts'] },
      'apps/api/tsconfig.app.json': {
        extends: './tsconfig.json',
        compilerOptions: { ...decorators, module: 'commonjs' },
        include: ['src/**/*.ts'],
      },
      'apps/api/src/job.ts': useRates('@shop/rates'),
      'libs/rates/tsconfig.json': { extends: '../../tsconfig.base.json', files: [], include: [] },
      'libs/rates/src/index.ts': "export * from './lib/rates';",
      'libs/rates/src/lib/rates.ts': rates,
    },
  },
  'pnpm: linked packages that see only their own dependencies': {
    links: {
      'node_modules/outer': '.pnpm/outer@1/node_modules/outer',
      'node_modules/inner': '.pnpm/inner@2/node_modules/inner',
      [`${store}/outer@1/node_modules/inner`]: '../../inner@1/node_modules/inner',
    },
    files: {
      'package.json': { type: 'module' },
      'tsconfig.json': createConfig({ module: 'nodenext', noImplicitAny: false }),
      [`${store}/outer@1/node_modules/outer/package.json`]: { type: 'module', dependencies: { inner: '1' } },
      [`${store}/outer@1/node_modules/outer/index.js`]: "export { default } from 'inner';",
      [`${store}/inner@1/node_modules/inner/package.json`]: {},
      [`${store}/inner@1/node_modules/inner/index.js`]: 'module.exports = 1;',
      [`${store}/inner@2/node_modules/inner/package.json`]: {},
      [`${store}/inner@2/node_modules/inner/index.js`]: 'module.exports = 2;',
      'src/job.ts': "import inner from 'inner'; import outer from 'outer'; export const map = () => [inner, outer];",
    },
  },
  'pnpm: a package of the workspace, whose types are its source': {
    links: { 'node_modules/@shop/tax': '../../packages/tax' },
    files: {
      'package.json': {},
      'tsconfig.json': createConfig({ module: 'nodenext' }),
      'packages/tax/package.json': { name: '@shop/tax', main: 'dist/index.js', types: 'src/index.ts' },
      'packages/tax/src/index.ts': "export const origin: string = 'source';",
      'packages/tax/dist/index.js': "exports.origin = 'built';",
      'src/job.ts': "import { origin } from '@shop/tax'; export const map = () => origin;",
    },
  },
} as const satisfies Projects;
