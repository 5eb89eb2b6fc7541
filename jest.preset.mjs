// The settings of Jest that all projects share.
// Jest runs in CommonJS mode: swc turns our ESM TypeScript and the ESM-only packages into CommonJS.
import { libraries } from './tools/boundaries.mjs';

const transform = { legacyDecorator: true, decoratorMetadata: true };
const swc = (parser) => ({
  sourceMaps: 'inline',
  module: { type: 'commonjs' },
  jsc: { target: 'es2022', parser, keepClassNames: true, ...(parser.syntax === 'typescript' ? { transform } : {}) },
});
const root = import.meta.dirname;

/** Tests import the sources of a library, so that they need no build. */
const mapToSources = ([name, folder]) => [
  [`^@das/${name}$`, `${root}/${folder}/src/index.ts`],
  [`^@das/${name}/([a-z/-]+)$`, [`${root}/${folder}/src/$1.ts`, `${root}/${folder}/src/$1/index.ts`]],
];

export default {
  testEnvironment: `${root}/tools/test/environment.mjs`,
  cacheDirectory: `${root}/node_modules/.cache/jest`,
  // Stops tests that hang. The timeout is long, so that tests also pass on a busy machine. Tests check durations with a virtual clock.
  testTimeout: 120_000,
  testMatch: ['<rootDir>/**/*.spec.ts'],
  testPathIgnorePatterns: ['/node_modules/', '/dist/'],
  modulePathIgnorePatterns: ['/dist/'],
  setupFiles: ['reflect-metadata'],
  // Reading a global is slow in the sandbox of Jest. The library that signs with NATS keys reads `Math` in its innermost loop.
  sandboxInjectedGlobals: ['Math'],
  filter: `${root}/tools/test/filter.cjs`,
  globalSetup: `${root}/tools/test/global-setup.mjs`,
  globalTeardown: `${root}/tools/test/global-teardown.mjs`,
  moduleNameMapper: {
    '^(\\.{1,2}/.*)\\.js$': '$1',
    '^fast-check$': `${root}/tools/test/fast-check.cjs`,
    '^@das/reliability$': `${root}/tools/reliability/src/index.ts`,
    ...Object.fromEntries(Object.entries(libraries).flatMap(mapToSources)),
  },
  transform: {
    '\\.ts$': [`${root}/tools/test/transform.cjs`, swc({ syntax: 'typescript', decorators: true })],
    '\\.m?js$': [`${root}/tools/test/transform.cjs`, swc({ syntax: 'ecmascript' })],
  },
  transformIgnorePatterns: [
    'node_modules/(?!(@nestjs|@peculiar|asn1js|commander|devalue|eventsource-parser|fast-check|hyparquet[a-z-]*|hysnappy|iconv-lite|p-limit|p-map|pure-rand|sql-template-tag|strip-json-comments|unbash|yocto-queue)/)',
  ],
  coverageProvider: 'babel',
  coverageDirectory: `${root}/coverage`,
  collectCoverageFrom: ['<rootDir>/src/**/core/**/*.ts', '!**/*.spec.ts', '!**/index.ts'],
};
