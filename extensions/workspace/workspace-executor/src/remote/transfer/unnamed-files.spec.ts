import { closeSync, openSync } from 'node:fs';
import { closeMachines } from '../../testing/machines.js';
import { type TransferJob, createTransferHost } from '../../testing/transfer-host.js';

afterEach(closeMachines);

const setup = `mkdir -p runs/1; echo old >runs/1/m; echo 'mkdir -p runs/$1; echo new >runs/$1/m; echo log >$1.log' >train`;
const byOverwrite = 'sh train {}; : runs';
const byRename = 'sh train {}; sed -i s/x/y/ runs/*/m; : runs';
const saved = '../.local/state/das/replaced';
const createAlone = (command: string, job: TransferJob = {}) =>
  createTransferHost(command, { setup, use: 'final', ...job });

describe('a changed file that the job does not name', () => {
  it('falls back if the job has a local node, and returns with the flag of the hint', async () => {
    const host = await createTransferHost(byOverwrite, { setup });
    const flagged = await createTransferHost('sh train {}', { setup, outputs: ['runs'] });

    await expect(host.run('1')).rejects.toMatchObject({ hint: expect.stringMatching(/add --return runs$/) });
    await flagged.run('1');

    expect(host.shell('cat runs/1/m')).toBe('old\n');
    expect(flagged.shell('cat runs/1/m')).toBe('new\n');
    expect(flagged.machines.notes).toEqual([]);
  });

  it.each([
    [byOverwrite, 'new\n'],
    [byRename, 'new\n'],
    [`${byOverwrite}; : >runs/1/m`, ''],
    [`${byOverwrite}; echo 'libcuda: No such file or directory' >&2`, 'new\n'],
  ])('returns otherwise, and one note names the folder with all its old versions: %s', async (command, text) => {
    const host = await createAlone(`${command}; rm *.log`);

    await host.run('1');
    host.shell('echo edited >runs/1/m');
    await host.run('1');

    expect(host.shell('cat runs/1/m')).toBe(text);
    expect(host.machines.notes).toEqual([expect.stringContaining('the old versions are in ~/')]);
    const folder = host.machines.notes.at(0)!.split('~/').at(-1)!;
    expect(host.shell(`cat ../${folder}/runs/1/{m,m.~1~}`)).toBe('old\nedited\n');
  });

  it.each(['echo $1 >>runs/1/m', 'sed -i "\\$a$1" runs/1/m'])(
    'gets no backup if the job has written its content: %s',
    async (line) => {
      const host = await createAlone(byOverwrite, { setup: `${setup}; echo '${line}' >train` });

      for (const item of ['1', '2', '3']) await host.run(item);
      host.shell('cp -p runs/1/m ../m; printf O 1<>runs/1/m; touch -r ../m runs/1/m');
      for (const item of ['4', '5']) await host.run(item);

      expect(host.shell('cat runs/1/m')).toBe('Old\n1\n2\n3\n4\n5\n');
      expect(host.shell(`cat ${saved}/*/runs/1/*`)).toBe('old\nOld\n1\n2\n3\n');
    },
  );

  it('can be read-only if a rename replaces it', async () => {
    const host = await createAlone('echo new >t; mv -f t runs/*/m; : {}', { setup: `${setup}; chmod 444 runs/1/m` });

    await host.run('1');

    expect(host.shell(`cat runs/1/m ${saved}/*/runs/1/m`)).toBe('new\nold\n');
  });

  it('stays if its old version cannot be saved', async () => {
    const host = await createAlone(byOverwrite);
    host.shell(`touch ${saved}`);

    await expect(host.run('1')).rejects.toThrow('your machine cannot store');
    expect(host.shell('cat runs/1/m')).toBe('old\n');
  });

  it('has old versions that no host gets', async () => {
    const host = await createAlone(byOverwrite);
    await host.run('1');
    const path = host.shell(`realpath ${saved}/*/runs/1/m`).trim();

    const reply = await host.machines.service.answer({ node: 'lab-2', request: { ask: 'stat', paths: [path] } });

    expect(reply).toMatchObject({ facts: [{ zone: 'private', secret: { detail: 'hidden' } }] });
  });
});

describe('a part that can neither return nor fall back', () => {
  type Host = Awaited<ReturnType<typeof createAlone>>;

  async function expectKept(host: Host, completing: Promise<unknown>, hint: string, text = 'old\n'): Promise<void> {
    const message = expect.stringContaining('are in das-kept-j/item-1');
    await expect(completing).rejects.toMatchObject({
      outcome: { failures: [{ code: 'FILES_KEPT', message, hint: expect.stringContaining(hint) }] },
    });
    expect(host.shell('cat runs/1/m; test ! -e 1.log')).toBe(text);
    expect(host.shell('cd das-kept-j/item-1; cat runs/1/m 1.log')).toBe('new\nlog\n');
    expect(host.shell(`find ${saved} -type f 2>/dev/null || :`)).toBe('');
    expect(host.machines.notes).toEqual([]);
  }

  it('keeps its files if the old file has not travelled', async () => {
    const host = await createAlone('sh train {}', { setup: `${setup}; echo runs >.dasignore` });

    await expectKept(host, host.run('1'), '--return runs');
  });

  it('keeps its files if the person has edited the file', async () => {
    const host = await createAlone(byOverwrite);
    const { complete } = await host.start(['1']);
    host.shell('echo edited >runs/1/m');

    await expectKept(host, complete(), '--return runs', 'edited\n');
  });

  it.each([byOverwrite, byRename])('keeps its files if a process has the file open: %s', async (command) => {
    const host = await createAlone(command);
    const descriptor = openSync(`${host.machines.folder}/runs/1/m`, 'r');

    await expectKept(host, host.run('1'), 'Close that file').finally(() => closeSync(descriptor));
  });

  it('keeps its files if it has deleted a file', async () => {
    const host = await createAlone(`rm -r runs/*; ${byOverwrite}`, { setup: `${setup}; touch runs/1/checkpoint` });

    await expectKept(host, host.run('1'), 'keep their inputs');
  });

  it('replaces no database that has a journal', async () => {
    const host = await createAlone('truncate -s 8192 db; : {}', { setup: 'truncate -s 4096 db' });
    const { complete } = await host.start(['1']);
    host.shell('truncate -s 4096 db-wal');

    await expect(complete()).rejects.toThrow('uses the database db');
    await expect(host.run('1')).rejects.toThrow('the database db is in use on your machine');
    expect(host.shell('stat -c %s db')).toBe('4096\n');
  });
});
