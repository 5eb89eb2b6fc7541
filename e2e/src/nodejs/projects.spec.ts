// @tier release
import { clusterForTests, shared } from '../support/harness.js';
import { compareWithBuild } from './compare.js';
import { type ProjectName, projects } from './projects/index.js';

const running = clusterForTests(shared.twoNodes);
const names = Object.keys(projects) as ProjectName[];

describe('a workspace job gives the results of the build', () => {
  it.each(names)('%s', (name) => compareWithBuild(running, name));
});

describe('a sandbox job gives the results of the build', () => {
  it.each<ProjectName>([
    'JavaScript: a module sets a variable before a package reads it',
    'ES modules: an imported interface',
    'ES modules: paths',
    'CommonJS: a cycle, an index file, JSON, export = and __dirname',
    'Nest CLI: CommonJS',
    'pnpm: linked packages that see only their own dependencies',
  ])('%s', (name) => {
    const { entry = 'src/job.ts' } = projects[name];
    return compareWithBuild(running, name, { words: ['run', '.', '--entry', entry, '--sandbox', '--range', '0:2'] });
  });
});
