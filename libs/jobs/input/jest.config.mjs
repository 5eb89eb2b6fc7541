export default {
  displayName: 'input',
  preset: '../../../jest.preset.mjs',
};
