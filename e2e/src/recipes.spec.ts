import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { openShell } from './command-line.js';
import { full } from './faults/work.js';
import { clusterForTests, repository } from './harness.js';
import { readRecipe, recipeTitles } from './recipe.js';

const python = '/usr/bin/python3';
const succeeds = (program: string, ...words: readonly string[]): boolean => spawnSync(program, words).status === 0;
const hasPillow = succeeds(python, '-c', 'import PIL') && succeeds('/usr/bin/convert', '--version');
const hasPandas = succeeds(python, '-c', 'import pandas');

/** Recipes that this file does not follow. All others run, so a new recipe is tested without a change here. */
const excluded = [
  // exec.spec.ts follows it, and also checks the exit codes.
  'Run a command on one node or on every node',
  // It downloads a package.
  'Use packages from PyPI',
  // Their output depends on timing.
  'Close the terminal while the job runs',
  'Use several machines',
];
const canRun: Readonly<Record<string, boolean>> = {
  'Make small pictures of photos': hasPillow,
  'Summarize tables with pandas': hasPandas,
  'Run the examples': full,
};

/** Returns the line after `error:`, without the numbers, because any of several items can fail first. */
const findReason = (text: string): string | undefined => /^error: .*\n(.*)/m.exec(text)?.[1]?.replaceAll(/\d+/g, 'N');

/** Follows docs/recipes.md from top to bottom in one folder, as a reader does, and compares the output with the document. */
describe('the recipes', () => {
  const folder = createTestFolder();
  const running = clusterForTests({ nodes: 2, env: { DAS_PYTHON: python } });
  const shell = openShell(running, folder);

  beforeAll(() => {
    symlinkSync(join(repository, 'examples'), join(folder, 'examples'));
    mkdirSync(join(folder, 'photos/2024'), { recursive: true });
    for (const name of hasPillow ? ['a', '2024/b'] : [])
      execFileSync('/usr/bin/convert', ['-size', '1200x800', 'gradient:', join(folder, 'photos', `${name}.jpg`)]);
  });

  async function follow(title: string): Promise<void> {
    // The recipes read these variables from a cluster that `das up` has started, so the test sets them itself.
    const variables = `export URL=${running.node(1).url} TOKEN=${running.cluster.token}`;
    const steps = (await readRecipe(title, folder)).filter(({ command }) => !/^(URL|TOKEN)=/.test(command));
    expect(steps).not.toEqual([]);
    for (const { command, output } of steps) {
      const { stdout, stderr } = await shell(`${variables}; ${command}`);
      const reason = findReason(output);
      if (reason === undefined) expect([command, stdout, stderr]).toEqual([command, output, expect.anything()]);
      else expect([command, findReason(stderr)]).toEqual([command, reason]);
    }
  }

  for (const title of recipeTitles.filter((one) => !excluded.includes(one)))
    (canRun[title] === false ? it.skip : it)(title, () => follow(title));
});
