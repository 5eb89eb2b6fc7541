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

describe('a job on a copy equals the shell', () => compareWithShell(() => site.terminal, smallTasks, onCopy(site)));
