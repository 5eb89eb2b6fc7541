export default {
  displayName: 'membership',
  preset: '../../jest.preset.mjs',
};
