export default {
  displayName: 'results-store',
  preset: '../../jest.preset.mjs',
};
