// @tier always
import { needs } from '@das/testing/run';
import { compareWithShell } from '../workspace/differential.js';
import { smallTasks } from '../workspace/tasks/small.js';
import { Office } from './office.js';
import { onCopy } from './places.js';

needs('locales');

const office = new Office('s');

it('the second machine has neither the account, the files nor the programs of the submitter', async () => {
  const found = `ls -d /home/ada ${office.home} /usr/lib/locale/*; sort --version; tar --version`;
  const { stdout } = await office.lab.shell(`id -u; test -w /dev/fuse && echo fuse; ${found}`);
  expect([await office.run('id -u'), stdout]).toEqual(['65534', '1\nfuse\n']);
});

describe('a job on a copy equals the shell', () => compareWithShell(() => office.terminal, smallTasks, onCopy(office)));
