// The configuration of Jest in the queue. It extends that of the project in DAS_TEST_PROJECT, so that entry.cjs can load its files.
import { join } from 'node:path';
import { extendedProjects } from '../boundaries.mjs';
import { root } from './needs.mjs';

const { DAS_TEST_PROJECT: project, DAS_TEST_COVERAGE: coverage, DAS_TEST_REPORTS: reports } = process.env;

/** Jest measures only the files below `rootDir`, so the tests of an extension run from the root of the repository. */
function coverExtendedProject() {
  const extended = extendedProjects[project];
  if (extended === undefined) return {};
  const collectCoverageFrom = [`{${project},${extended}}/src/**/core/**/*.ts`, '!**/*.spec.ts', '!**/index.ts'];
  return { rootDir: root, preset: './jest.preset.mjs', collectCoverageFrom };
}

export default async function createConfig() {
  const folder = join(root, project);
  const { default: config } = await import(join(folder, 'jest.config.mjs'));
  return {
    ...config,
    rootDir: folder,
    ...coverExtendedProject(),
    // With one ID, all projects share the transformed files. That is safe only with one project in each process.
    id: 'das',
    roots: [folder, import.meta.dirname],
    testMatch: [join(folder, '**/*.spec.ts'), join(import.meta.dirname, 'entry.cjs')],
    // The queue has prepared the run.
    globalSetup: undefined,
    // Coverage makes the tests of the cores 40 % slower.
    collectCoverage: coverage === '1' && project !== 'e2e',
    coverageDirectory: reports,
    coverageReporters: ['json'],
  };
}
