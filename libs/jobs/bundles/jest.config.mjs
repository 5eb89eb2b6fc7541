export default {
  displayName: 'bundles',
  preset: '../../../jest.preset.mjs',
};
