export default {
  displayName: 'scheduler',
  preset: '../../../jest.preset.mjs',
};
