export default {
  displayName: 'cli',
  preset: '../../jest.preset.mjs',
};
