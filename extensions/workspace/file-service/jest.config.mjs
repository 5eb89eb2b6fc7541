export default {
  displayName: 'file-service',
  preset: '../../../jest.preset.mjs',
};
