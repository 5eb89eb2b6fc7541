export default {
  displayName: 'environments',
  preset: '../../../jest.preset.mjs',
};
