// @tier ci
import type { Report } from '@das/contracts';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

needs('ffmpeg', 'python');
const site = new SshSite({ servers: ['m2'] });

/** Lists all files that bob owns. */
const listOwnFiles = (): Promise<string> =>
  site.getServer('m2').run('find / /home /tmp /var/tmp /dev/shm -xdev -user bob | sort -u', 'root');

/** In a folder without jobs, `last` is the newest of all. */
async function listRunners(): Promise<string[]> {
  const { nodes } = JSON.parse(await site.laptop.run('cd /; das job last --report --json')) as Report;
  return nodes.flatMap(({ name, items }) => (items > 0 ? name : [])).sort();
}

// The tests are one story, so each continues where the previous one has ended.
describe('a server that has only sshd', () => {
  let filesBefore = '';

  it('runs items of the first job, which writes the same files as a serial loop', async () => {
    const { laptop } = site;
    const m2 = site.getServer('m2');
    expect(await m2.shell('type -p das node python3 ffmpeg')).toMatchObject({ stdout: '' });
    filesBefore = await listOwnFiles();
    const convert = (from: string, to: string) => `ffmpeg -v error -y -i ${from} -threads 1 -bitexact ${to}`;
    await laptop.run(`mkdir videos serial; cd videos
      for n in 1 2 3 4; do
        ffmpeg -v error -f lavfi -i testsrc=d=0.$n:s=64x64 -c:v mjpeg $n.mov; ${convert('$n.mov', '../serial/$n.mp4')}
      done`);

    const held = new HeldItems([laptop, m2]);
    const job = laptop.shell(
      `cd videos; das run -S 1/m2 '${hold.replace('{}', '{.}')} ${convert('{}', '{.}.mp4')}' ::: *.mov`,
    );
    await held.waitOn(job, laptop, m2);
    // An idle laptop could take the item of the server back.
    await until(
      'a video has arrived',
      async () => (held.release(m2), (await laptop.shell('ls videos/*.mp4')).code === 0),
    );

    expect(await held.releaseUntil(job)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(
        /m2 can read job files.* write in ~\/videos and \/tmp[^]*4 items \(this machine \d, m2 [1-3]\)\n$/,
      ),
    });
    expect(await laptop.run('cd videos; sha256sum *.mp4')).toBe(await laptop.run('cd serial; sha256sum *.mp4'));
    expect(await listRunners()).toEqual(['m2', 'node-1']);
  }, 300_000);

  it('returns large output past the broker', async () => {
    const { laptop } = site;
    const countBrokerBytes = async (): Promise<number> =>
      Number(await laptop.run("awk '/^rchar/ { print $2 }' /proc/$(pgrep -x nats-server)/io"));
    const before = await countBrokerBytes();
    // These are 23 MB.
    expect(await laptop.run('cd videos; das run -S 0/:,1/m2 seq ::: 3000000 | cksum')).toBe(
      await laptop.run('seq 3000000 | cksum'),
    );
    expect((await countBrokerBytes()) - before).toBeLessThan(10e6);
  });

  it('gets the fastest of the permitted ciphers', () => {
    const commands = site.laptop.listProcesses().map(({ command }) => command);
    expect(commands).toContainEqual(expect.stringMatching(/^ssh .* Ciphers=aes128-gcm@\S*,chacha20/));
  });

  it('needs no port on the server, and none that leads to the laptop', async () => {
    const ports = "ss -Hltun | awk '{print $5}' | sort";
    expect(await site.getServer('m2').run(ports, 'root')).toBe('0.0.0.0:22\n[::]:22');
    expect(await site.laptop.run(`${ports} | grep -v ^127.0.0.1: || true`)).toBe('');
  });

  it('shows another user of the server neither a socket nor a secret', async () => {
    const m2 = site.getServer('m2');
    await m2.run('chmod 755 ~');
    const folder = await m2.run('echo ~/.cache/das/ssh/nodes/*');
    const paths = await m2.run(`find ${folder} -type s -o -type f -not -name plan -not -name uses`);
    const reachable = `while read -r path; do if [ -r "$path" ] || [ -w "$path" ]; then echo "$path"; fi; done <<'E'\n${paths}\nE`;

    expect(paths).toContain('/run/link');
    expect(await m2.run(reachable, 'eve')).toBe('');
    expect(await m2.run("ss -Hlx | grep -o '@.*' || true", 'root')).toBe('');
  });

  it('gets only the jobs that name it, until it is saved', async () => {
    const { laptop } = site;
    const askNodes = "das run --sandbox 'sleep 0.1; echo {}' ::: $(seq 20)";
    await laptop.run(askNodes);
    expect(await listRunners()).toEqual(['node-1']);

    expect(await laptop.run('das node add 1/m2')).toBe('m2: 1 slot, for all jobs');
    const held = new HeldItems([laptop, site.getServer('m2')]);
    const job = laptop.shell(`cd videos; das run '${hold} echo {}' ::: 1 2 3`);
    await held.waitOn(job, site.getServer('m2'));

    expect(await held.releaseUntil(job)).toMatchObject({ code: 0, stdout: '1\n2\n3\n' });
    expect(site.readSshdLog('m2', /^Accepted publickey/)).toHaveLength(1);
  });

  it('stops with the cluster, and connects again with the next job, without an upload', async () => {
    const { laptop } = site;
    await laptop.run('das down');
    await until('no process is left', async () => site.getServer('m2').listProcesses().length === 0);

    const { stdout, stderr } = await laptop.shell('cd videos; das run -S 0/: echo ::: a');

    expect(stdout).toBe('a\n');
    expect(await listRunners()).toEqual(['m2']);
    expect(stderr).not.toMatch(/uploading|can read job files/);
    expect(await laptop.run('das status')).toContain('hosts   m2: 1 slot, for all jobs');
  });

  it('runs an item again whose second run was cancelled there, and keeps no older result', async () => {
    const { laptop } = site;
    const held = new HeldItems([site.getServer('m2')]);
    const runWith = (text: string) =>
      laptop.shell(`cd videos; echo ${text} >text; das run -S 0/: '${hold} cat text' ::: 1`);
    await held.releaseUntil(runWith('old'));
    const second = runWith('new');
    await held.waitOn(second, site.getServer('m2'));
    laptop.signal('SIGTERM', /das\.js run /);
    await second;

    expect(await held.releaseUntil(laptop.shell('cd videos; das retry last'))).toMatchObject({ stdout: 'new\n' });
  });

  it('runs the calls of a Python executor, and keeps its modules neither readable nor after the job', async () => {
    const program = `
import das_node, own_module
with das_node.Executor(hosts=['0/:', 'm2']) as executor:
    print(list(executor.map(own_module.power, [2, 3], [5, 2])), executor.calls_by_machine)`;
    const ownModule = `
import sys
def power(a, b, scale=int(sys.argv[1]) * sys.flags.optimize): return scale * a ** b`;

    // The folder is new for the host, so the note about its access appears.
    const { stdout, stderr } = await site.laptop.shell(
      `mkdir python; cd python; echo '${ownModule}' > own_module.py
      PYTHONPATH=/home/.clone/sdk/python/src python3 -B -O -c "${program}" 10`,
    );

    expect(stderr).toMatch(/DasWarning: .*m2[^]*~\/python/);
    expect(stdout).toBe("[320, 90] {'m2': 2}\n");
    expect(await listRunners()).toEqual(['m2']);
    const m2 = site.getServer('m2');
    expect(await m2.run('stat -c %a ~/.cache/das/ssh/nodes/*')).toBe('700');
    const findModule = () => m2.shell('find ~/.cache/das -name own_module.py');
    await until('the module is deleted', async () => (await findModule()).stdout === '');
  });

  it('runs items that need two private folders, after the last line was pasted', async () => {
    const { laptop } = site;
    await laptop.run('mkdir a b; echo 1 > a/f; echo 2 > b/f');
    const { stderr } = await laptop.shell("cd videos; das run -S 0/: 'cd; cat {}/f' ::: a b");

    expect(stderr).toContain('omit 0/:');
    expect(await laptop.run(stderr.trim().split('\n').at(-1)!)).toBe('1\n2');
  });

  it('keeps nothing after its removal, and the job that has lost it continues on the laptop', async () => {
    const { laptop } = site;
    const held = new HeldItems([laptop, site.getServer('m2')]);
    const job = laptop.start(`cd videos; das run -S 0/: '${hold} echo {}' ::: 1`);
    await held.waitOn(job.ended, site.getServer('m2'));

    expect(await laptop.run('das node remove m2')).toBe('removed m2, and its files on the host');

    await until('the job has a hint', async () => job.stderr().includes('das retry last -S :'));
    laptop.signal('SIGINT', /das\.js run /);
    await job.ended;
    expect(await held.releaseUntil(laptop.shell('cd videos; das retry last -S :'))).toMatchObject({ stdout: '1\n' });

    await until('no process is left', async () => site.getServer('m2').listProcesses().length === 0);
    expect(await listOwnFiles()).toBe(filesBefore);
    expect(await site.laptop.run('das nodes')).not.toContain('m2');
  });
});
