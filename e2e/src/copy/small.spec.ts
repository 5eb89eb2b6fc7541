// @tier always
import { needs } from '@das/testing/run';
import { compareWithShell } from '../workspace/differential.js';
import { smallTasks } from '../workspace/tasks/small.js';
import { CopySite } from './site.js';
import { onCopy } from './places.js';

needs('locales');

const site = new CopySite('s');

it('the second machine has neither the account, the files nor the programs of the submitter', async () => {
  const found = `ls -d /home/ada ${site.home} /usr/lib/locale/*; sort --version; tar --version`;
  const { stdout } = await site.lab.shell(`id -u; test -w /dev/fuse && echo fuse; ${found}`);
  expect([await site.run('id -u'), stdout]).toEqual(['65534', '1\nfuse\n']);
});

it.each(['node-1', 'lab-2'])('--max-time applies to each item on %s', async (node) => {
  const options = `--node ${node} --range 0:16 --set items-per-part=99 --max-time 2s --retries 0 --tolerate 16`;
  const command = 'if [ {} = 15 ]; then sleep 600; else sleep 0.15; fi';
  await site.run(`mkdir -p ~/limits; cd ~/limits; das run ${options} --command '${command}'`);
  expect(await site.run('das failures last')).toMatch(/^1 item: .*ran for more than 2 s.*\n {2}at: item 16 /);
});

describe('a job on a copy equals the shell', () => compareWithShell(() => site.terminal, smallTasks, onCopy(site)));
