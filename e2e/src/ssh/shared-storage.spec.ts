// @tier release
import { needs } from '@das/testing/run';
import { SshSite } from './site.js';

needs('bindfs', 'jq');
const site = new SshSite({ servers: ['m2'], sharing: ['m2'], homesOf: 'laptop' });
const shell = (line: string) => site.laptop.shell(`cd work; ${line}`);
/** Without jq, this command prints 0 and succeeds. */
const count = `'jq .[] {} | wc -l' ::: list.json`;

// bindfs stands in for NFS. The host needs its own boot ID, and the kernel permits a new /proc only if one is fully visible.
beforeAll(async () => {
  await site.laptop
    .run(`mkdir -p work tools .local/state; echo [1,2,3] >work/list.json; cp .ssh/id_ed25519.pub .ssh/authorized_keys
    cp $(command -v bindfs) $(ldd $(command -v bindfs) | grep -o '/[^ ]*libfuse[^ ]*') tools`);
  await site.getServer('m2').run(
    `useradd -M -U -u 1500 -p '*' -s /bin/bash ada; cd /home/ada
    for folder in work .local/state; do LD_LIBRARY_PATH=tools tools/bindfs $folder $folder; done
    cat /proc/sys/kernel/random/uuid >/boot_id; mount --bind /boot_id /proc/sys/kernel/random/boot_id; mount -t proc proc /mnt
    printf '#!/bin/sh\\necho "$1 on $(uname -n)"' >/opt/only-there; chmod 755 /opt/only-there`,
    'root',
  );
});

describe('a host that shares the home and lacks jq', () => {
  it('uses the programs of the laptop in a mount', async () => {
    const ended = await shell(`DAS_SSH_SETUP='PATH=$PATH:/opt' das run -S 0/:,1/ada@m2 ${count}`);
    expect(ended).toMatchObject({ code: 0, stdout: '3\n' });
  }, 280_000);

  it('takes no part with --host-programs, which a retry can add', async () => {
    const refused = { code: 1, stdout: '', stderr: expect.stringContaining('it shares your files, but lacks jq') };
    expect(await shell('das retry last --all --host-programs')).toMatchObject(refused);
  });

  it.each([
    `run --host-programs --nice 19 -S 1/ada@m2 'only-there {} | cat' ::: a b`,
    'retry last --all',
    'retry last --all -S 1/ada@m2',
  ])('runs all items if the laptop lacks the first program: das %s', async (words) =>
    expect(await shell(`das ${words}`)).toMatchObject({
      stdout: 'a on m2\nb on m2\n',
      stderr: expect.stringContaining('this machine lacks only-there, so only the hosts run items'),
    }),
  );

  it('is not awaited by a job that does not name it', async () => {
    const ended = await shell('das run --host-programs only-there ::: a');
    expect(ended.code).toBe(2);
  });
});

describe('a host without /dev/fuse and bubblewrap', () => {
  beforeAll(async () => {
    await site.laptop.run('das down');
    await site.getServer('m2').run('umount -l /dev/fuse; mount --bind /boot_id /dev/fuse', 'root');
  });

  it('looks up the programs before it works on the shared files', async () => {
    const ended = await shell(`das run -S 0/:,1/ada@m2 ${count}`);
    expect(ended).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('lacks jq') });
    const helped = await shell(`das run -S 1/ada@m2 'sleep {}; jq .[] list.json | wc -l' ::: 1 1 1`);
    expect(helped).toMatchObject({ code: 0, stdout: '3\n3\n3\n', stderr: expect.stringContaining('lacks jq') });
    const other = await shell('das run -S 0/:,1/ada@m2 cat ::: list.json');
    expect(other).toMatchObject({ code: 0, stdout: '[1,2,3]\n', stderr: expect.not.stringContaining('interrupted') });
  });

  it('works on a copy of a transferred file', async () => {
    const line = `echo 1 >input; das run -S 1/ada@m2 --transfer 'cat {}; rm {}' ::: input; cat input`;
    expect(await shell(line)).toMatchObject({ code: 0, stdout: '1\n1\n' });
  });

  it('keeps a TMPDIR in the shared folder', async () => {
    const line = `mkdir temp; touch temp/a; TMPDIR=temp das run -S 0/:,1/ada@m2 'echo rm -rf $TMPDIR/* {}' ::: 1`;
    expect(await shell(line)).toMatchObject({ code: 0, stdout: 'rm -rf temp/a 1\n' });
  });

  it('runs a script with --sandbox, as the refusal of --host-programs advises', async () => {
    const script = `echo 'def map(n): return n * 2' >job.py`;
    const refused = await shell(`${script}; das run job.py --range 1:3 -S 0/:,1/ada@m2 --host-programs`);
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('with --sandbox instead') });
    expect(await shell('das run job.py --range 1:3 -S 0/:,1/ada@m2 --sandbox')).toMatchObject({ stdout: '2\n4\n' });
  });

  it('runs the functions of a Python program with sandbox=True, if the versions of Python agree', async () => {
    const program = `import das_node
def double(n): return n * 2
with das_node.Executor(hosts=['0/:', '1/ada@m2'], sandbox=True) as pool: print(list(pool.map(double, [1, 2])))`;
    const run = (python: string) =>
      shell(`echo "${program}" >main.py; PYTHONPATH=/home/.clone/sdk/python/src ${python} main.py`);
    const { stdout, stderr } = await run('python3');
    expect(stdout || stderr).toMatch(/^\[2, 4\]|m2 has Python ([\d.]+), .*Run this program with Python \1/);
    const ended = await run('~/.cache/das/ssh/programs/python-*/bin/python3');
    expect(ended).toMatchObject({ code: 0, stdout: '[2, 4]\n' });
  });
});
