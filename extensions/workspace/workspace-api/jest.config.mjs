export default {
  displayName: 'workspace-api',
  preset: '../../../jest.preset.mjs',
};
