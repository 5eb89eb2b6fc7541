export default {
  displayName: 'gnu-options',
  preset: '../../../jest.preset.mjs',
};
