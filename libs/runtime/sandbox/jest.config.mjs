export default {
  displayName: 'sandbox',
  preset: '../../../jest.preset.mjs',
};
