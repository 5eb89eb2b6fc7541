export default {
  displayName: 'cluster-home',
  preset: '../../../jest.preset.mjs',
};
