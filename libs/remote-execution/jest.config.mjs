export default {
  displayName: 'remote-execution',
  preset: '../../jest.preset.mjs',
};
