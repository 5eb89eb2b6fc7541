// @tier ci
// The first page of the manual, and the tutorial. ssh/readme.spec.ts runs the commands of that page that need further machines.
import { needs } from '@das/testing/run';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python');

describe('each page works alone in an empty folder (needs bubblewrap)', () => {
  const text = readPage('docs/index.md');
  const openTerminal = machineForTests('das run echo ::: start');

  it('the section "Python" of docs/index.md', async () => {
    const { folder, shell } = openTerminal();
    await followSteps(listSteps(readPage('docs/index.md', 'Python')), folder, shell);
  });

  it('runs only the missing item again', async () => {
    const { shell } = openTerminal();
    const [, retry] = /`(das retry [^`]*)`/.exec(text)!;
    await shell(`touch a c; das run 'echo {} >>runs; ls {}' ::: a b c; touch b`);

    expect(await shell(`${retry} && sort runs | xargs`)).toMatchObject({ code: 0, stdout: 'a\nb\nc\na b b c\n' });
  });

  it('the sections of the tutorial for one machine', async () => {
    const { folder, shell } = openTerminal();
    await shell('cp -r $CLONE/examples/word-count/corpus messages');
    for (const section of ['Run a command', 'Run a function', 'Repair a failed item'])
      await followSteps(listSteps(readPage('docs/tutorial.md', section)), folder, shell);
  });
});
