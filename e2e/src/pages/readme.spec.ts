// @tier ci
// ssh/readme.spec.ts runs the commands that need files or further machines.
import { needs } from '@das/testing/run';
import { machineForTests } from './machine.js';
import { followSteps, listBlocks, listSteps, readPage } from './page.js';

needs('python');

describe('each page works alone in an empty folder (needs bubblewrap)', () => {
  const text = readPage('README.md');
  // The first command of the page starts the cluster.
  const openTerminal = machineForTests(`ln -s $CLONE/examples && ${/^\.\/(das run .*)/m.exec(text)![1]}`);

  it('README.md', async () => {
    const { folder, shell } = openTerminal();
    await followSteps(listSteps(readPage('README.md', 'How it works')), folder, shell);
  });

  it('runs only the missing item again', async () => {
    const { shell } = openTerminal();
    const [, retry] = /`(das retry [^`]*)`/.exec(text)!;
    await shell(`touch a c; das run 'echo {} >>runs; ls {}' ::: a b c; touch b`);

    expect(await shell(`${retry} && sort runs | xargs`)).toMatchObject({ code: 0, stdout: 'a\nb\nc\na b b c\n' });
  });

  it('shows lines of the example for NATS, which client/package.spec.ts runs', () => {
    const { code } = listBlocks(text).find(({ language }) => language === 'ts')!;
    const example = readPage('examples/nest-client/src/primes.controller.ts');
    expect(example.replaceAll(/^ {4}/gm, '')).toContain(code);
  });

  it('the pages of the tutorial for one machine', async () => {
    const { folder, shell } = openTerminal();
    await shell('cp -r $CLONE/examples/word-count/corpus messages');
    for (const name of ['first-job', 'real-files'])
      await followSteps(listSteps(readPage(`docs/tutorial/${name}.md`)), folder, shell);
  });
});
