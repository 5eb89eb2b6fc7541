import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { createTestFolder } from '@das/testing/folder';
import { runDasWith } from '../support/command-line.js';
import type { TestCluster } from '../support/harness.js';
import { buildProject, listRunWords, runSerially, writeProject } from './project.js';
import { type ProjectName, projects } from './projects/index.js';

/** Writes a project into a new folder. Returns the folder without the built files, and the results of the build. */
export async function prepareProject(name: ProjectName, node?: string): Promise<{ folder: string; expected: string }> {
  const folder = join(createTestFolder(), 'my project');
  await writeProject(folder, projects[name]);
  const expected = await runSerially(folder, await buildProject(folder, projects[name]), node);
  rmSync(join(folder, 'dist'), { recursive: true, force: true });
  return { folder, expected };
}

/** Expects the same results from `das run` as from the build of a project. Both use the program `node`. */
export async function compareWithBuild(
  running: TestCluster,
  name: ProjectName,
  { node = process.execPath, words = listRunWords(projects[name]) } = {},
): Promise<void> {
  const { folder, expected } = await prepareProject(name, node);
  const env = { PATH: `${dirname(node)}:${process.env['PATH']}` };
  const { code, stdout, stderr } = await runDasWith(running, folder, words, { env });
  expect({ stdout, errors: code === 0 ? '' : stderr }).toEqual({ stdout: expected, errors: '' });
}
