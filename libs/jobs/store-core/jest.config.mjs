export default {
  displayName: 'store-core',
  preset: '../../../jest.preset.mjs',
};
