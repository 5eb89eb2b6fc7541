export default {
  displayName: 'lib-election',
  preset: '../../../jest.preset.mjs',
};
