export default {
  displayName: 'path-rules',
  preset: '../../../jest.preset.mjs',
};
