// @tier release
// Checks what docs/coming-from/piscina.md says about Piscina. pool-misbehaviour.spec.ts gives the same calls to a pool.
import { createTestFolder } from '@das/testing/folder';
import { writeFiles } from '../support/harness.js';
import { inPool, listRepeated, readValue } from './misbehaving-outcomes.js';
import { misbehavingProject } from './misbehaving-programs.js';
import { Project } from './project.js';

/** If a module never loads, a later call of Piscina never settles. */
const { brokenModule: _, ...comparable } = inPool;
const inPiscina = {
  ...comparable,
  // It depends on the version of Node.js.
  tenant: [expect.stringMatching(/ada|none/)],
  rejection: ['failed', 'new worker'],
  exception: ['failed', 'new worker'],
  exitDuringNextCall: ['failed', 'new worker'],
};

it('handles a module that misbehaves no better than a pool does', async () => {
  const project = new Project(createTestFolder());
  await writeFiles(project.folder, { ...misbehavingProject, 'package.json': '{ "type": "module" }' });
  project.link('piscina');

  const stdout = await project.run(['node', 'compare.js', 'piscina', ...Object.keys(inPiscina)]);

  expect(readValue(stdout)).toEqual(inPiscina);
  expect(listRepeated(stdout)).toEqual([]);
});
