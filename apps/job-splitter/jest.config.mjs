export default {
  displayName: 'job-splitter',
  preset: '../../jest.preset.mjs',
};
