export default {
  displayName: 'workspace-client',
  preset: '../../../jest.preset.mjs',
};
