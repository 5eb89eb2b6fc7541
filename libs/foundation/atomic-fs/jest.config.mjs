export default {
  displayName: 'atomic-fs',
  preset: '../../../jest.preset.mjs',
};
