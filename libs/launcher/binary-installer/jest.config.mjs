export default {
  displayName: 'binary-installer',
  preset: '../../../jest.preset.mjs',
};
