import { closeMachines } from '../../testing/machines.js';
import { type TransferJob, createTransferHost } from '../../testing/transfer-host.js';

afterEach(closeMachines);

/** The last column is a line of bash with the effect that the command has in GNU parallel. */
it.each<[string, TransferJob, string]>([
  ['wc -c <{} >{.}.n; rm {}', { outputs: ['{.}.n'] }, 'wc -c <a.txt >a.n'],
  ['mv {} {.}.done', {}, 'cp a.txt a.done'],
  ['mv {} ../away; rm ../away b.txt', { outputs: ['{}'] }, ':'],
  [': >{}; chmod 600 {}', {}, ':'],
  ['sed -i s/t/T/ {}', { outputs: ['{}'] }, 'sed -i s/t/T/ a.txt'],
  ['echo 1 >>b.txt; cp b.txt {.}.out', { inputs: ['b.txt'] }, '(cat b.txt; echo 1) >a.out'],
  ['echo new >{.}.out', { setup: 'echo old >a.out' }, 'echo new >a.out'],
  [
    'echo 2 | tee d/1 d/2; rm -r d/e',
    { setup: 'mkdir -p d/e; touch d/{1,2,e/3}', inputs: ['d'], outputs: ['d/2'] },
    'echo 2 >d/2',
  ],
])('leaves the files that GNU parallel leaves: %s', async (command, job, effect) => {
  const host = await createTransferHost(command, { inputs: ['{}'], keepsInputs: true, ...job });
  const expected = await createTransferHost(command, job);
  expected.shell(effect);

  await host.run('a.txt');

  expect(host.readTree()).toBe(expected.readTree());
});

it.each<[string, TransferJob, string]>([
  ['sed -i s/o/X/ {}', {}, ':'],
  ['cat {1} >{1.}.o; : >{1}; : >{2}', { outputs: ['{1.}.o'] }, 'cat d/a.x >d/a.o'],
  ['sed -i s/o/X/ {}', { inputs: ['{.}.*'] }, ':'],
  ['sed -i s/o/X/ {}', { inputs: ['d'], outputs: ['{}'] }, 'sed -i s/o/X/ d/*'],
  ['sed -i s/o/X/ {}', { outputs: ['{//}/{/.}.x'] }, 'sed -i s/o/X/ d/*'],
  ['sed -i s/o/X/ {}', { outputs: ['d/{2/}'] }, 'sed -i s/o/X/ d/b*'],
])('transfers and returns each value of an item: %s with %j', async (command, options, effect) => {
  const job = { setup: `mkdir d; echo old | tee d/a.x 'd/b *.x'`, ...options };
  const host = await createTransferHost(command, { inputs: ['{}'], keepsInputs: true, ...job });
  const expected = await createTransferHost(command, job);
  expected.shell(effect);

  await host.run(['d/a.x', 'd/b *.x']);

  expect(host.readTree()).toBe(expected.readTree());
});

it('gives the next part a new copy', async () => {
  const host = await createTransferHost('cat {}; echo spoiled >{}', { inputs: ['{}'], keepsInputs: true });
  await host.run('a.txt');

  expect(await host.run('a.txt')).toBe('project/a.txt');
});

it('returns no database whose journal an item has removed only there', async () => {
  const setup = 'truncate -s 4096 db db-wal';
  const job = { setup, inputs: ['{}*'], outputs: ['{}'], keepsInputs: true } as const;
  const host = await createTransferHost('truncate -s 8192 {}; rm {}-wal', job);

  await expect(host.run('db')).rejects.toThrow('the database db is in use on your machine');
});

it('returns no database that has got a journal after it was sent', async () => {
  const job = { setup: 'truncate -s 4096 db', inputs: ['{}*'], outputs: ['{}'], keepsInputs: true } as const;
  const host = await createTransferHost('truncate -s 8192 {}', job);
  const { complete } = await host.start(['db']);
  host.shell('truncate -s 4096 db-wal');

  await expect(complete()).rejects.toThrow('uses the database db');
});
