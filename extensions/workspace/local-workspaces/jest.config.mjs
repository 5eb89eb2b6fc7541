export default {
  displayName: 'local-workspaces',
  preset: '../../../jest.preset.mjs',
};
