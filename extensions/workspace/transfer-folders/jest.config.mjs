export default {
  displayName: 'transfer-folders',
  preset: '../../../jest.preset.mjs',
};
