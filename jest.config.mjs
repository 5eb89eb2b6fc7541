// Jest runs in CommonJS mode: swc turns our ESM TypeScript and the ESM-only packages into CommonJS.
// (ESM mode fails on Node 20 where a CommonJS package requires Nest.)
const transform = { legacyDecorator: true, decoratorMetadata: true };
const swc = (parser) => ({
  sourceMaps: 'inline',
  module: { type: 'commonjs' },
  jsc: { target: 'es2022', parser, keepClassNames: true, ...(parser.syntax === 'typescript' ? { transform } : {}) },
});
const root = import.meta.dirname;

/**
 * Tests that take too long for `npm test`. `npm test -- --ci` runs them. They repeat the rules of other tests in another sandbox, language
 * or environment, use real limits of the kernel, start many processes, or simulate many hours.
 */
const slow = [
  'integration/(escapes|worker-identity|cgroups|cpu-time|shared-folders|sandbox|system-programs)',
  'python/venv-runtime',
  'nodejs/typescript',
  'integration/(limits|venvs)',
  'python/command-contract',
  'nodejs/wasm',
  'output/output-spool.nats',
  'code/bundles.nats',
  'scale',
  'election/(simulation|contract)',
  'nodejs/nodejs-runtime',
  'executor.nats',
  'postgres/postgres',
  'cluster/members',
  'operations/(retention|concurrency|behaviour)',
  '(cluster|membership|node)',
  'database/(connect|replication)',
  'fuzz/fuzz',
  'authority',
];
const { DAS_TEST_TIER: tier } = process.env;
const ignored = tier === 'test' ? slow.map((name) => `/src/${name}\\.spec\\.ts$`) : [];

/** Run for one project with `--rootDir <project>`, as every `nx test` does. */
export default {
  testEnvironment: 'node',
  cacheDirectory: `${root}/node_modules/.cache/jest`,
  // Stops tests that hang. The timeout is long, so that tests also pass on a busy machine. Tests check durations with a virtual clock.
  testTimeout: 30_000,
  testMatch: ['<rootDir>/**/*.spec.ts'],
  testPathIgnorePatterns: ['/node_modules/', '/dist/', ...ignored],
  modulePathIgnorePatterns: ['/dist/'],
  setupFiles: ['reflect-metadata'],
  // Reading a global is slow in the sandbox of Jest. The library that signs with NATS keys reads `Math` in its innermost loop.
  sandboxInjectedGlobals: ['Math'],
  globalTeardown: `${root}/tools/open-handles.mjs`,
  moduleNameMapper: {
    '^(\\.{1,2}/.*)\\.js$': '$1',
    '^@das/reliability$': `${root}/tools/reliability/src/index.ts`,
    '^@das/([a-z-]+)$': `${root}/libs/$1/src/index.ts`,
    '^@das/([a-z-]+)/([a-z-]+)$': `${root}/libs/$1/src/$2.ts`,
  },
  transform: {
    '\\.ts$': ['@swc/jest', swc({ syntax: 'typescript', decorators: true })],
    '\\.m?js$': ['@swc/jest', swc({ syntax: 'ecmascript' })],
  },
  transformIgnorePatterns: ['node_modules/(?!(@nestjs|@peculiar|asn1js|p-map|sql-template-tag|unbash)/)'],
  // Coverage makes the tests of the cores 40 % slower.
  collectCoverage: tier !== undefined && tier !== 'test',
  coverageProvider: 'babel',
  coverageDirectory: `${root}/coverage/${process.env.NX_TASK_TARGET_PROJECT ?? 'all'}`,
  collectCoverageFrom: ['<rootDir>/src/**/core/**/*.ts', '!**/*.spec.ts', '!**/index.ts', '!**/*.scenario.ts'],
  coverageReporters: ['text-summary', 'json-summary'],
};
