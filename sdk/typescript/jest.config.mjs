export default {
  displayName: 'sdk-typescript',
  preset: '../../jest.preset.mjs',
};
