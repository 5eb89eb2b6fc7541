// @tier ci
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';
import { Project, readProgram } from './project.js';

const running = clusterForTests(shared.twoNodes);

it('the installed TypeScript client runs its guide on the local cluster, which it finds by itself', async () => {
  const project = new Project(createTestFolder());
  await project.install();
  await writeFiles(project.folder, { 'guide.ts': readProgram('docs/guides/integrate/typescript.md') });
  await project.compile('--strict', '--module', 'nodenext', 'guide.ts');
  const env = { DAS_HOME: running.home, PATH: addDasToPath(project.folder) };
  expect(await project.run(['node', 'guide.js'], env)).toBe('10\n20\n30\n1 1\n{ ITEM_RAISED\n3\n6\nsucceeded\n');
});
