// @tier release
// The home, with its cluster and its files, is an image of ext4. A copy of the mounted image is the disk after a power cut.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { machineForTests } from '../pages/machine.js';
import { until } from '../support/harness.js';
import { HeldSeries, edit, held, inputs, pack, toLine } from './held-series.js';

const scratch = createTestFolder();
const bootId = join(scratch, 'boot-id');
writeFileSync(bootId, randomUUID());
const openTerminal = machineForTests('true', { bootId });

const gate = 'echo start {} $DAS_JOB >> events; n={}; while [ -e $n.gate ]; do sleep 0.05; done';
const archive = `'${gate}; gzip -c {} > {}.gz'`;
const archived = Object.fromEntries(inputs.flatMap((name) => [name, `${name}.gz`].map((file) => [file, name])));
let home = '';
const runAsRoot = (line: string): unknown => execFileSync('sh', ['-ec', line], { cwd: scratch });

beforeEach(() => {
  home = dirname(openTerminal().folder);
  runAsRoot(`rm -f disk; truncate -s 4G disk; mkfs.ext4 -q -E root_owner=65534:65534 disk; mount -o loop disk ${home}`);
});
afterEach(async () => {
  await openTerminal().shell('das down');
  runAsRoot(`umount -l ${home}`);
});

async function createPerson(): Promise<HeldSeries> {
  const person = await HeldSeries.create(openTerminal());
  await person.terminal.shell('das up --nodes 1 --detach; sync -f .');
  return person;
}

async function cutPower(person: HeldSeries): Promise<void> {
  await person.reboot();
  runAsRoot(`cp --sparse=always disk copy; umount -l ${home}; mv copy disk; mount -o loop disk ${home}`);
  writeFileSync(bootId, randomUUID());
  person.open();
}

it.each([
  ['das retry last', ''],
  [toLine(archive, '--resume'), ''],
  ['das retry last', '--detach'],
])('repeats the items whose archives a power cut has emptied: %s %s', async (next, flags) => {
  using person = await createPerson();
  await person.hold(toLine(archive, flags));
  await cutPower(person);
  expect(person.readFiles()['a.txt.gz']).toBe('');

  const { code, stderr } = await person.run(next);

  expect(code).toBe(0);
  expect(person.readFiles()).toEqual(archived);
  expect(stderr).toMatch(/items 1-\d count as interrupted and run again/);
});

it.each(['a power cut', 'a shutdown'])('repeats the items of a function after %s', async (event) => {
  using person = await createPerson();
  const script = `import os\ndef map(name):\n    os.system(${archive}.replace('{}', name))\n`;
  writeFileSync(join(person.terminal.folder, 'job.py'), script, { flush: true });
  await person.hold(toLine('job.py'));
  if (event === 'a shutdown') await person.shutDown();
  await cutPower(person);

  expect((await person.run('das retry last')).code).toBe(0);
  expect(person.readFiles()).toEqual(archived);
});

it.each(['', '--detach'])(
  'does not repeat a function that has edited its input before a shutdown %s',
  async (flags) => {
    using person = await createPerson();
    const script = `import os\ndef map(name):\n    os.system('sed -i s/^/+/ {}; ${gate}'.replace('{}', name))\n`;
    writeFileSync(join(person.terminal.folder, 'job.py'), script);
    await person.hold(toLine('job.py', flags));
    await person.shutDown();
    await cutPower(person);

    expect(await person.run('das retry last')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('It may have finished'),
    });
    person.expectOnce(edit);
  },
);

it('keeps the archives of unflushed items whose inputs are missing, in each later retry', async () => {
  using person = await createPerson();
  await person.hold(toLine(pack));
  await person.terminal.shell('sync -f .');
  await cutPower(person);

  await person.run('das retry last');
  const { code, stderr } = await person.run('das retry last');
  await person.terminal.shell(/check item 1, a.txt.* run: (.*)/.exec(stderr)![1]!);

  expect(code).toBe(1);
  person.expectOnce(pack, [held]);
});

it('repeats nothing after the flush at the end of a job', async () => {
  using person = await createPerson();
  person.open();
  await person.run(toLine(edit));
  const hasIntents = () => person.terminal.shell('ls ~/.local/state/das/workspaces/ended/*.intents/*');
  await until('the job is flushed', async () => (await hasIntents()).code !== 0);
  await person.terminal.shell('sync ~/.local/state/das/workspaces/ended/*.intents');
  await cutPower(person);

  expect(await person.run(toLine(edit, '--resume'))).toMatchObject({ code: 0 });
  person.expectOnce(edit);
});

it.each([0, 255])('repeats only the running item after a shutdown, although it has exited with %d', async (exit) => {
  using person = await createPerson();
  const line = toLine(`'trap "exit ${exit}" TERM; '${edit}`, '--joblog log --resume');
  await person.hold(line);
  await person.shutDown();
  await cutPower(person);

  const { code, stderr } = await person.run(line);

  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.not.stringMatching(/count as interrupted|may have run/) });
  person.expectOnce(edit, [held]);
});
