export default {
  displayName: 'workspace-executor',
  preset: '../../../jest.preset.mjs',
};
