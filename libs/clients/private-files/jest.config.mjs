export default {
  displayName: 'private-files',
  preset: '../../../jest.preset.mjs',
};
