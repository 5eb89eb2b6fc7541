export default {
  displayName: 'messaging',
  preset: '../../../jest.preset.mjs',
};
