export default {
  displayName: 'das-server',
  preset: '../../jest.preset.mjs',
};
