export default {
  displayName: 'supervisor',
  preset: '../../../jest.preset.mjs',
};
