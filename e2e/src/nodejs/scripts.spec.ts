// @tier ci
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDas } from '../support/command-line.js';
import { clusterForTests, parseLines, repository, shared, until, writeFiles } from '../support/harness.js';
import { compareWithBuild } from './compare.js';
import { type Project, buildProject, createConfig, writeProject } from './project.js';

const running = clusterForTests(shared.twoNodes);

// projects.spec.ts compares all projects.
it.each([
  'JavaScript: a module sets a variable before a package reads it',
  'Nest CLI: a monorepo with a library',
] as const)('gives the results of the build: %s', (name) => compareWithBuild(running, name));

it('has types for all that the module das offers', async () => {
  const folder = createTestFolder();
  await writeFiles(folder, { 'names.mjs': "import das from 'das'; export const main = () => Object.keys(das);" });
  const names = parseLines<string>((await runDas(running, folder, 'run', 'names.mjs')).stdout);
  const job = `import das, { importModule } from 'das';
export const names: Record<keyof typeof das, 1> = { ${names.map((name) => `${name}: 1`).join()} };
export async function main() {
  const { size } = await importModule<{ size: number }>(new URL('./size.ts', import.meta.url));
  return das.lock('types', { ttl: 5 }, (lock) => [size, lock.name, typeof das.attempt]);
}`;
  const project: Project = {
    files: {
      'package.json': { type: 'module' },
      'tsconfig.json': createConfig({ module: 'nodenext', skipLibCheck: false }),
      'src/size.ts': 'export const size: number = 3;',
      'src/job.ts': job,
    },
  };
  await writeProject(folder, project);
  copyFileSync(join(repository, 'libs/runtime/workers/nodejs/das.d.ts'), join(folder, 'src/das.d.ts'));
  await buildProject(folder, project);
  expect((await runDas(running, folder, 'run', 'src/job.ts')).stdout).toBe('3\n"types"\n"number"\n');
});

it.each([[[]], [['--sandbox']]])('logs what a handler of beforeExit prints after the job %j', async (words) => {
  const folder = createTestFolder();
  const job = `process.on('beforeExit', () => void setTimeout(() => console.error('flushed'), 50));
exports.map = (n) => n;`;
  await writeFiles(folder, { 'job.js': job });
  const id = readJobId(await runDas(running, folder, 'run', 'job.js', '--range', '0:1', ...words));
  await until('the log has the line', async () => {
    const { stdout, stderr } = await runDas(running, folder, 'logs', id);
    return (stdout + stderr).includes('flushed');
  });
});
