export default {
  displayName: 'workers',
  preset: '../../../jest.preset.mjs',
};
