export default {
  displayName: 'telemetry',
  preset: '../../jest.preset.mjs',
};
