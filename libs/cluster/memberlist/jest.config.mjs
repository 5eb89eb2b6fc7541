export default {
  displayName: 'memberlist',
  preset: '../../../jest.preset.mjs',
};
