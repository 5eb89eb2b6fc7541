// @tier release
import { needs } from '@das/testing/run';
import { writeFiles } from '../support/harness.js';
import { machineForTests } from './machine.js';
import { followSteps, listBlocks, listSteps, readPage } from './page.js';

needs('make', 'snakemake');

const page = 'e2e/src/pages/cases/workflows.md';
const printFiles = 'tail -n +1 counts sizes *.words *.size';

describe('workflow tools on two nodes (needs bubblewrap)', () => {
  const openTerminal = machineForTests('das up --nodes 2 --slots 1 --detach');
  const steps = listSteps(readPage(page));

  it('get the settings that the guide shows', () => {
    const shown = listBlocks(readPage('docs/guides/jobs/commands.md', 'Steps that depend on each other'));
    expect(shown).toHaveLength(2);
    for (const { code } of shown) expect(readPage(page)).toContain(code.trim());
  });

  it('build the same files as without the cluster, with a job for each step', async () => {
    const cluster = openTerminal();
    const local = openTerminal();
    await followSteps(steps, cluster.folder, cluster.shell);
    const { stdout: jobs } = await cluster.shell('das jobs');
    expect(jobs.match(/succeeded +one step/g)).toHaveLength(8);

    for (const { files } of steps) await writeFiles(local.folder, files);
    const serial = `${steps[0]!.command}; make --silent SHELL=sh .SHELLFLAGS=-c && snakemake --cores 1`;
    const expected = await local.shell(`${serial} && ${printFiles}`);
    expect(expected).toMatchObject({ code: 0 });
    expect(await cluster.shell(printFiles)).toMatchObject({ code: 0, stdout: expected.stdout });
  }, 240_000);

  it('run independent steps on both nodes at the same time', async () => {
    const { folder, shell } = openTerminal();
    // Each recipe waits until the other one has started.
    const recipe = 'echo $$DAS_NODE > $@; until [ -s a ] && [ -s b ]; do sleep 0.1; done';
    await writeFiles(folder, { Makefile: `SHELL := das\n.SHELLFLAGS := exec -- sh -c\nall: a b\na b:\n\t${recipe}\n` });
    expect(await shell('make --silent --jobs 2 && sort a b')).toMatchObject({ code: 0, stdout: 'node-1\nnode-2\n' });
  });
});
