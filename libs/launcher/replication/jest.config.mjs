export default {
  displayName: 'replication',
  preset: '../../../jest.preset.mjs',
};
