// @tier ci
// The other examples of the README run in ssh/readme.spec.ts, client/nest-guide.spec.ts and systems/compose.spec.ts.
import { needs } from '@das/testing/run';
import { machineForTests } from './machine.js';
import { followSteps, listBlocks, listSteps, readPage } from './page.js';

needs('python');

describe('each page works alone in an empty folder (needs bubblewrap)', () => {
  const text = readPage('README.md');
  const [firstCommand, firstOutput] = listBlocks(readPage('README.md', 'Try it')).map(({ code }) => code);
  const firstLine = `ln -s $CLONE/examples && ${firstCommand!.trim().replace('./das', 'das')}`;
  // The first command of the page starts the cluster.
  const openTerminal = machineForTests(firstLine);

  it('the first command of README.md prints the lines that it shows', async () => {
    const { folder, shell } = openTerminal();
    const output = firstOutput!.replace(/ in \S+ s:/, ' in …:');
    await followSteps([{ files: {}, command: `${firstLine} 2>log && tail -n 1 log`, output }], folder, shell);
  });

  it.each(['Python', 'How it works'])('the section "%s" of README.md', async (section) => {
    const { folder, shell } = openTerminal();
    await followSteps(listSteps(readPage('README.md', section)), folder, shell);
  });

  it('runs only the missing item again', async () => {
    const { shell } = openTerminal();
    const [, retry] = /`(das retry [^`]*)`/.exec(text)!;
    await shell(`touch a c; das run 'echo {} >>runs; ls {}' ::: a b c; touch b`);

    expect(await shell(`${retry} && sort runs | xargs`)).toMatchObject({ code: 0, stdout: 'a\nb\nc\na b b c\n' });
  });

  it('the pages of the tutorial for one machine', async () => {
    const { folder, shell } = openTerminal();
    await shell('cp -r $CLONE/examples/word-count/corpus messages');
    for (const name of ['first-job', 'real-files'])
      await followSteps(listSteps(readPage(`docs/tutorial/${name}.md`)), folder, shell);
  });
});
