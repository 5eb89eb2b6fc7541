export default {
  // Jest reads the options of the whole run only from this file.
  preset: './jest.preset.mjs',
  projects: [
    '<rootDir>/{apps,examples,libs,sdk,tools}/*/jest.config.mjs',
    '<rootDir>/{libs,extensions}/*/*/jest.config.mjs',
    '<rootDir>/e2e/jest.config.mjs',
  ],
  // Many files start servers or whole clusters, so a worker for each core would overload the machine.
  maxWorkers: 2,
};
