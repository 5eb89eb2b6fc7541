export default {
  displayName: 'executor-core',
  preset: '../../../jest.preset.mjs',
};
