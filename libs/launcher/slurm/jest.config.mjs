export default {
  displayName: 'slurm',
  preset: '../../../jest.preset.mjs',
};
