export default {
  displayName: 'api',
  preset: '../../jest.preset.mjs',
};
