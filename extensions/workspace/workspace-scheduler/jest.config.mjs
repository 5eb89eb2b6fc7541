export default {
  displayName: 'workspace-scheduler',
  preset: '../../../jest.preset.mjs',
};
