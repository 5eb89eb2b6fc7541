export default {
  displayName: 'ssh',
  preset: '../../../jest.preset.mjs',
};
