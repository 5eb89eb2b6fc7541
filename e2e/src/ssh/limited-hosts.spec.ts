// @tier release
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

const site = new SshSite({ servers: ['m2', 'box'], detectors: {} });
const listNotes = (stderr: string, host: string): string[] =>
  stderr.split('\n').filter((line) => line.startsWith('note:') && line.includes(host));

describe('root on a host without FUSE and without a sandbox', () => {
  const run = (words: string) => site.laptop.shell(`mkdir -p work; cd work; das run ${words}`);

  it('joins, and lets a job fail at once whose other host cannot start', async () => {
    const prepare = 'cp -r /home/bob/.ssh /root; chmod 700 /root; mount -o remount,bind,nodev /dev/fuse';
    await site.getServer('box').run(prepare, 'root');

    const { code, stderr } = await run('-S 0/:,1/root@box,127.0.0.1:9 echo ::: a');

    expect(code).not.toBe(0);
    expect(stderr).toMatch(/no node can run.*box: .*\/dev\/fuse.*cannot be reached/);
    expect(stderr).toContain('add --host-programs to let box use its own programs');
    expect(stderr).not.toMatch(/--sandbox|das doctor/);
  }, 280_000);

  it.each(['echo ::: a', 'sleep ::: 1 1 1 1'])('gets one note, and the last line, in the job %s', async (words) => {
    const { code, stderr } = await run(`-S 1/root@box ${words}`);
    expect(code).toBe(0);
    expect(listNotes(stderr, 'box')).toEqual([
      expect.stringContaining('add --host-programs'),
      'note: box ran no item, because it cannot use your programs; add --host-programs',
    ]);
  });

  it('refuses a sandbox job', async () => {
    const { stdout, stderr } = await run('--sandbox -S 0/:,1/root@box echo ::: a');
    expect(stdout).toBe('');
    expect(stderr).toContain('box: the node has no sandbox');
  });
});

describe('a host that may not open /dev/fuse', () => {
  it('offers its sandbox to a short program of Python', async () => {
    await site.getServer('m2').run('chmod 600 /dev/fuse', 'root');
    const program = `import das_node\nwith das_node.Executor(hosts='1/m2') as pool: print(pool.submit(abs, -1).result())`;

    const { stdout, stderr } = await site.laptop.shell(
      `mkdir -p work; cd work; PYTHONPATH=/home/.clone/sdk/python/src python3 -c "${program}"`,
    );

    expect(stdout).toBe('1\n');
    expect(stderr).toMatch(/add sandbox=True and include=\['PATH'\].*\n {2}ssh -t m2 'sudo chmod 666 \/dev\/fuse'\n/);
  }, 280_000);

  it('runs items after the repair, and is lost at once when its node dies', async () => {
    const { laptop } = site;
    const m2 = site.getServer('m2');
    await m2.run('chmod 666 /dev/fuse', 'root');
    await until('the obstacle is gone', async () => !(await laptop.shell('das status')).stdout.includes('m2 cannot'));
    const held = new HeldItems([m2]);
    const job = laptop.shell(`cd work; das run -S 0/:,1/m2 '${hold} echo {}' ::: 1`);
    await held.waitOn(job, m2);

    await m2.run('kill -KILL $(cat .cache/das/ssh/nodes/*/run/pid)');

    const { stdout, stderr } = await held.releaseUntil(job);
    expect(stderr).toContain('m2 is lost (its node has ended)');
    expect(stdout).toBe('1\n');
  }, 280_000);
});
