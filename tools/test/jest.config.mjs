// Jest runs in CommonJS mode: swc turns our ESM TypeScript and the ESM-only packages into CommonJS.
// (ESM mode fails on Node 20 where a CommonJS package requires Nest.)
import { join } from 'node:path';

const transform = { legacyDecorator: true, decoratorMetadata: true };
const swc = (parser) => ({
  sourceMaps: 'inline',
  module: { type: 'commonjs' },
  jsc: { target: 'es2022', parser, keepClassNames: true, ...(parser.syntax === 'typescript' ? { transform } : {}) },
});
const root = join(import.meta.dirname, '../..');

/** `nx test` runs one project with `--rootDir <project>`, through tools/test/task.mjs. That program sets DAS_TEST_FILES. */
export default {
  // With one ID, all projects share the transformed files.
  id: 'das',
  rootDir: root,
  testEnvironment: `${root}/tools/test/environment.mjs`,
  cacheDirectory: `${root}/node_modules/.cache/jest`,
  // Stops tests that hang. The timeout is long, so that tests also pass on a busy machine. Tests check durations with a virtual clock.
  testTimeout: 120_000,
  roots: ['<rootDir>', `${root}/tools/test`],
  testMatch: ['<rootDir>/**/*.spec.ts', ...(process.env.DAS_TEST_FILES ? [`${root}/tools/test/entry.cjs`] : [])],
  testPathIgnorePatterns: ['/node_modules/', '/dist/'],
  modulePathIgnorePatterns: ['/dist/'],
  setupFiles: ['reflect-metadata'],
  // Reading a global is slow in the sandbox of Jest. The library that signs with NATS keys reads `Math` in its innermost loop.
  sandboxInjectedGlobals: ['Math'],
  globalTeardown: `${root}/tools/test/open-handles.mjs`,
  moduleNameMapper: {
    '^(\\.{1,2}/.*)\\.js$': '$1',
    '^fast-check$': `${root}/tools/test/fast-check.cjs`,
    '^@das/reliability$': `${root}/tools/reliability/src/index.ts`,
    '^@das/([a-z-]+)$': `${root}/libs/$1/src/index.ts`,
    '^@das/([a-z-]+)/([a-z/-]+)$': [`${root}/libs/$1/src/$2.ts`, `${root}/libs/$1/src/$2/index.ts`],
  },
  transform: {
    '\\.ts$': [`${root}/tools/test/transform.cjs`, swc({ syntax: 'typescript', decorators: true })],
    '\\.m?js$': [`${root}/tools/test/transform.cjs`, swc({ syntax: 'ecmascript' })],
  },
  transformIgnorePatterns: [
    'node_modules/(?!(@nestjs|@peculiar|asn1js|hyparquet[a-z-]*|hysnappy|p-limit|p-map|sql-template-tag|unbash|yocto-queue|zstddec)/)',
  ],
  // Coverage makes the tests of the cores 40 % slower.
  collectCoverage: process.env.DAS_TEST_COVERAGE === '1',
  coverageProvider: 'babel',
  coverageDirectory: process.env.DAS_TEST_REPORTS ?? `${root}/coverage`,
  collectCoverageFrom: ['<rootDir>/src/**/core/**/*.ts', '!**/*.spec.ts', '!**/index.ts'],
  coverageReporters: ['json'],
};
