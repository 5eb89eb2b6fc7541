export default {
  displayName: 'store-client',
  preset: '../../../jest.preset.mjs',
};
