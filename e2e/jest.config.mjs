import base from '../tools/test/jest.config.mjs';

export default {
  ...base,
  rootDir: import.meta.dirname,
  // Stops tests that hang. A test with a browser needs up to two minutes if another task uses all cores of a slow machine.
  testTimeout: 600_000,
  // Each file starts clusters of real processes.
  maxWorkers: 2,
  collectCoverage: false,
};
