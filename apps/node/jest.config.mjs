export default {
  displayName: 'node',
  preset: '../../jest.preset.mjs',
};
