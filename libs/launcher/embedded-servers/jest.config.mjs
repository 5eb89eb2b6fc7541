export default {
  displayName: 'embedded-servers',
  preset: '../../../jest.preset.mjs',
};
