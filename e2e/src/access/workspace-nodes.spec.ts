// @tier release
// A node that can read the workspace manifest, but does not have the account and the files of the submitter, must not run the job locally.
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { dasProgram, patientDetectors, until } from '../support/harness.js';
import { Submitter } from './submitter.js';

needs('root');

/** Runs a program with the files of the machine, but with another root folder. Processes and network are shared. */
const container = 'bwrap $(for path in /*; do [ -e $path ] && echo --dev-bind $path $path; done)';

const user = new Submitter('DAS_TLS=on DAS_SLOTS=1 das up --nodes 1 --detach');
const { run, shell } = user;
const invite = async () => JSON.parse(await run('das node invite --json')) as { url: string; invitation: string };

/** The first item waits until the other node has refused its part, so the job cannot end without a note. */
async function expectRefusal(node: string, reason: string): Promise<void> {
  await until(`${node} has slots`, async () => new RegExp(`${node} .*(bwrap|landlock)`).test(await run('das nodes')));
  // Without the scope `network`, no node may run the job remotely.
  const token = /das_[\w-]+/.exec(await run(`das token create for-${node} --scope submit`))![0];
  const submit = `DAS_TOKEN=${token} das run`;
  const command = `--command 'until [ -e go ]; do sleep 0.05; done; echo $DAS_NODE; : {}'`;
  const job = await run(`${submit} --detach --range 0:4 --set items-per-part=1 ${command}`);
  const note = new RegExp(`${node}.*${reason}.*--sandbox`);
  await until('the job has a note', async () => note.test(await run(`das job ${job}`))).finally(() => run('touch go'));
  expect((await run(`das results ${job}`)).match(/[\w-]+/g)).toEqual(Array(4).fill('node-1'));

  const alone = await shell(`${submit} --node ${node} --range 0:1 --command 'touch ran {}'`);
  expect(alone).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(`no node can run items in your environment: ${node}: ${reason}[^]*--sandbox`),
  });
  expect(await run('ls')).toBe('go');
}

it('a node of the same user in a container does not run the job locally', async () => {
  const { url, invitation } = await invite();
  try {
    const joined = await shell(
      `DAS_SLOTS=1 DAS_SANDBOX=landlock ${container} das join ${url} ${invitation} --name boxed --home ~/boxed --detach`,
    );
    expect(joined).toMatchObject({ code: 0, stderr: expect.stringMatching(/warning: .*landlock/i) });
    await expectRefusal('boxed', 'it sees other system files');
  } finally {
    await shell('das down --home ~/boxed');
  }
});

it('a node of root does not run a job locally for another user, even with the home of that user', async () => {
  const { url, invitation } = await invite();
  const folder = createTestFolder();
  chmodSync(folder, 0o711);
  const env = {
    ...process.env,
    ...patientDetectors,
    HOME: user.home,
    DAS_HOME: join(folder, 'home'),
    DAS_SLOTS: '1',
  };
  const das = (...words: string[]) => startProcess([process.execPath, dasProgram, ...words], folder, env).ended;
  try {
    expect(await das('join', url, invitation, '--name', 'mighty', '--detach')).toMatchObject({ code: 0 });
    await expectRefusal('mighty', 'it does not share your account');
  } finally {
    await das('down');
  }
});
