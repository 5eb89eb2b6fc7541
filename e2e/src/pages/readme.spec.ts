// @tier ci
// ssh/readme.spec.ts runs the commands that need files or further machines.
import { needs } from '@das/testing/run';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python');

describe('each page works alone in an empty folder (needs bubblewrap)', () => {
  const text = readPage('README.md');
  // The first command of the page starts the cluster.
  const openTerminal = machineForTests(`ln -s $CLONE/examples && ${/^\.\/(das run .*)/m.exec(text)![1]}`);

  it('README.md', async () => {
    const { folder, shell } = openTerminal();
    await shell('ln -s $CLONE/examples $CLONE/node_modules .');
    await followSteps(listSteps(text), folder, shell);
  });

  it('the pages of the tutorial for one machine', async () => {
    const { folder, shell } = openTerminal();
    await shell('cp -r $CLONE/examples/word-count/corpus messages');
    for (const name of ['first-job', 'real-files'])
      await followSteps(listSteps(readPage(`docs/tutorial/${name}.md`)), folder, shell);
  });
});
