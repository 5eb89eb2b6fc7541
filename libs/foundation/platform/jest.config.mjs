export default {
  displayName: 'platform',
  preset: '../../../jest.preset.mjs',
};
