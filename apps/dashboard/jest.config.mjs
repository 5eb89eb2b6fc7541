export default {
  displayName: 'dashboard',
  preset: '../../jest.preset.mjs',
};
