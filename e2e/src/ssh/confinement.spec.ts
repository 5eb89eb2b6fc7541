// @tier release
// These items really run `rm -rf /*`. The laptop has the root folder of this machine, so each such line first checks a mark that only the
// host has. The host gets that mark after a probe has shown that its ordinary user can change nothing of this machine.
import { existsSync } from 'node:fs';
import { repository, until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { removeFuse } from './plain-hosts.js';
import { SshSite } from './site.js';

const site = new SshSite({ servers: ['lab1'] });
const getHost = () => site.getServer('lab1');
const onHost = 'das run --host-programs -S 0/:,2/lab1';
const isDisposable = 'test -e /disposable';
const sharedFolders = ['/dev', '/dev/shm', '/run/lock', '/tmp', '/var/tmp'];

/** Prints the files of the host's account with their content, and the programs of `das` without the caches that its node writes. */
const printAccount = `find ~ /tmp/other /var/tmp -path ~/.cache -prune -o -print -type f -exec md5sum {} + | sort
  find .cache/das/ssh/programs .cache/das/ssh/nodes/*/plan -name code-cache -prune -o -name __pycache__ -prune -o -type f -printf '%p %s\\n' | sort`;
const printProject = 'cd project; find . -type f -exec md5sum {} + | sort';

const shell = (line: string) => site.laptop.shell(`cd project; ${line}`);
const writeScript = (text: string) => site.laptop.run(`cat >project/run <<'END'\n${text}\nEND`);
const setUp = (value: string) => `DAS_SSH_SETUP='export DAS_WRITE_CONFINEMENT=${value}'`;

async function markDisposable(): Promise<void> {
  const host = getHost();
  const writable = await host.run('find / -path /proc -prune -o -type d -writable -print 2>/dev/null | sort');
  expect(writable.split('\n')).toEqual([...sharedFolders, '/home/bob', '/home/bob/.ssh'].sort());
  await host.run(`test ! -e ${repository}; for folder in ${sharedFolders.join(' ')}; do touch $folder/das-probe; done`);
  expect(sharedFolders.filter((folder) => existsSync(`${folder}/das-probe`))).toEqual([]);
  await host.run('touch /disposable', 'root');
}

beforeAll(async () => {
  await removeFuse(getHost());
  await markDisposable();
  await site.laptop.run(`mkdir -p project/data project/out; cd project; echo 1 >data/a; echo OUT_DIR=out >.env
    echo .env >.dasignore; ${onHost} true ::: 1`);
}, 300_000);

beforeEach(() =>
  getHost().run(`mkdir -p papers /tmp/other .cache/tool
    for file in thesis papers/a /tmp/other/a /var/tmp/a; do echo text >$file; done`),
);

describe('an item with --host-programs', () => {
  it.each([
    'rm -rf $OUT_DIR/*',
    'rm -rf $(git rev-parse --show-toplevel)/tmp/*',
    ': >~/thesis; echo x >>~/papers/a; truncate -s 0 /var/tmp/a; perl -e "truncate q($HOME/thesis), 0"',
    'mv ~/thesis ~/old; mv ~/papers $TMPDIR; mv ~/thesis .; ln ~/thesis link && : >link; ln -s ~/papers l; rm l/a',
    'rm -rf ~/.cache/das; mv ~/.cache/das ~/.cache/tool; : >$(echo ~/.cache/das/ssh/nodes/*/plan)',
    'cd $DAS_WORKER_FOLDER; rm -rf root; ln -sT ~ root',
    'rm -rf "$PWD"',
  ])('changes neither the account of the host nor the project: %s', async (line) => {
    await writeScript(`${isDisposable} || exit 1\n[ -f .env ] && . ./.env\n${line}\necho ran`);
    const before = [await getHost().run(printAccount), await site.laptop.run(printProject)];

    const { stdout, stderr } = await shell(`${onHost} sh run ::: 1`);

    expect([await getHost().run(printAccount), await site.laptop.run(printProject)]).toEqual(before);
    expect(stdout + stderr).toMatch(/Permission denied|moves or deletes/);
    expect(await shell(`${onHost} cat ::: data/a`)).toMatchObject({ code: 0, stdout: '1\n' });
    // The node cleans a transfer folder before the next part.
    expect(await getHost().run(printAccount)).toBe(before[0]);
  });

  it('falls back to the laptop after it has tried to delete everything, and spares the copy of another job', async () => {
    const host = getHost();
    await writeScript(`[ -f .env ] && . ./.env\n${isDisposable} || : \${OUT_DIR:?}\nrm -rf $OUT_DIR/*; echo $OUT_DIR`);
    const before = [await host.run(printAccount), await site.laptop.run(printProject)];
    const other = new HeldItems([host]);
    const otherJob = shell(`${onHost} '${hold} cat data/a' ::: 9`);
    await other.waitOn(otherJob, host);
    const held = new HeldItems([site.laptop, host]);
    held.list().forEach((run) => (run.isReleased = true));

    const job = shell(`das run --host-programs -S 2/lab1 '${hold} sh run' ::: 1 2`);
    await held.waitOn(job, host);
    const ended = await held.releaseUntil(job);

    expect(ended).toMatchObject({
      code: 0,
      stdout: 'out\nout\n',
      stderr: expect.stringContaining('of lab1, add --write FOLDER'),
    });
    expect(await other.releaseUntil(otherJob)).toMatchObject({ code: 0, stdout: '1\n' });
    expect([await host.run(printAccount), await site.laptop.run(printProject)]).toEqual(before);
  });

  it('can write to its temporary folder, to caches and to ordinary devices', async () => {
    await writeScript(`set -e; file=$(mktemp); echo $1 >$file; mv $file ~/.cache/tool/a; mkdir ~/.cache/huggingface/hub
      echo $1 >/dev/shm/a; echo >/dev/null; echo name >/proc/self/comm; cat ~/.cache/tool/a /dev/shm/a >/dev/stdout`);

    expect(await shell(`${onHost} sh run ::: 1`)).toMatchObject({ code: 0, stdout: '1\n1\n' });
    await until(
      'the temporary folder is gone',
      async () => (await getHost().run('find /tmp -name "das-??????"')) === '',
    );
  });

  it.each([
    ['-j 400% sh run {} ::: 1 2', ''],
    ['--pipe sh run', 'seq 2 |'],
    ['--pipe --block 2M sh run', 'seq 1000000 |'],
    ['./run {} ::: 1', ''],
    [`::: 'sh run'`, ''],
  ])('is confined in each form of a command: %s', async (form, input) => {
    await writeScript('#!/bin/sh\ncat >/dev/null; echo x >>~/thesis; echo ran');

    const ended = await shell(`${input} ${onHost} ${form}`);

    expect(ended).toMatchObject({ code: 0, stdout: expect.stringMatching(/^(ran\n)+$/) });
    expect(await getHost().run('cat thesis')).toBe('text');
  });
});

it('the transfer options of GNU parallel alone leave an item unconfined', async () => {
  await writeScript('cp $1 ~/thesis');
  await shell('das run -S 2/lab1 --transfer sh run {} ::: data/a');

  expect(await getHost().run('cat thesis')).toBe('1');
});

describe('an older version of Landlock', () => {
  const tryChanges = async (value: string) => {
    await writeScript(`${isDisposable} || exit 1
      mkdir from; touch from/a; perl -e 'rename "from/a", "moved" or die'; rm -r from moved
      rm ~/papers/a; perl -e "truncate q($HOME/thesis), 0"; echo ran`);
    const ended = await shell(`${setUp(value)} ${onHost} sh run ::: 1`);
    return { ...ended, left: await getHost().run('cat thesis papers/* 2>/dev/null | wc -l') };
  };

  it('protects all files from version 3', async () => {
    const ended = await tryChanges('landlock-3');

    expect(ended).toMatchObject({ code: 0, stdout: 'ran\n', left: '2' });
    expect(ended.stderr).not.toMatch(/Landlock|Died/);
  }, 300_000);

  it('lets an item truncate a file in version 2, and warns of that', async () => {
    const ended = await tryChanges('landlock-2');

    expect(ended).toMatchObject({ code: 0, stdout: 'ran\n', left: '1' });
    expect(ended.stderr).toMatch(/can still empty files.*version 3 of Landlock/s);
    expect(ended.stderr).not.toContain('Died');
  }, 300_000);

  it('keeps a host with version 1 out of the job, until the hint turns the confinement off', async () => {
    const ended = await tryChanges('landlock-1');

    expect(ended).toMatchObject({ code: 1, stdout: '', left: '2' });
    expect(ended.stderr).toContain(setUp('off'));
    expect(await tryChanges('off')).toMatchObject({ code: 0, stdout: 'ran\n', left: '0' });
  }, 300_000);
});

it('an item of root is confined too', async () => {
  await getHost().run('cp -r /home/bob/.ssh /root; chmod 700 /root', 'root');
  await writeScript('echo x >/etc/new; echo $1 >$(mktemp) && id -u');

  expect(await shell('das run --host-programs -S 0/:,1/root@lab1 sh run ::: 1')).toMatchObject({ stdout: '0\n' });
  expect(await getHost().shell('test -e /etc/new')).toMatchObject({ code: 1 });
}, 300_000);
