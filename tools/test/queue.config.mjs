// The configuration of Jest in the queue. It extends that of the project in DAS_TEST_PROJECT, so that entry.cjs can load its files.
import { join } from 'node:path';
import { root } from './needs.mjs';

const { DAS_TEST_PROJECT: project, DAS_TEST_COVERAGE: coverage, DAS_TEST_REPORTS: reports } = process.env;

export default async function createConfig() {
  const rootDir = join(root, project);
  const { default: config } = await import(join(rootDir, 'jest.config.mjs'));
  return {
    ...config,
    rootDir,
    // With one ID, all projects share the transformed files. That is safe only with one project in each process.
    id: 'das',
    roots: ['<rootDir>', import.meta.dirname],
    testMatch: ['<rootDir>/**/*.spec.ts', join(import.meta.dirname, 'entry.cjs')],
    // The queue has prepared the run.
    globalSetup: undefined,
    // Coverage makes the tests of the cores 40 % slower.
    collectCoverage: coverage === '1' && project !== 'e2e',
    coverageDirectory: reports,
    coverageReporters: ['json'],
  };
}
