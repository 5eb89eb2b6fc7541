export default {
  displayName: 'election',
  preset: '../../jest.preset.mjs',
};
