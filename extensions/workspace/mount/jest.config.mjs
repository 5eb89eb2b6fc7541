export default {
  displayName: 'mount',
  preset: '../../../jest.preset.mjs',
};
