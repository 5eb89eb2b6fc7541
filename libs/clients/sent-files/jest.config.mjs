export default {
  displayName: 'sent-files',
  preset: '../../../jest.preset.mjs',
};
