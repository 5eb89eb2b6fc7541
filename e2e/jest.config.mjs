export default {
  displayName: 'e2e',
  preset: '../jest.preset.mjs',
  // Stops tests that hang. A test with a browser needs up to two minutes if another task uses all cores of a slow machine.
  testTimeout: 600_000,
};
