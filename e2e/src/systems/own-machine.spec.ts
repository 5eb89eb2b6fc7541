// @tier systems
// Debian 13 as the machine of a person. The tests are one story, because each start of a cluster takes minutes without KVM.
import { needs } from '@das/testing/run';
import { HeldJob } from './held-job.js';
import { addDas, killAtLogout } from './setups.js';
import { SystemSite } from './site.js';
import type { VirtualMachine } from './virtual-machine.js';

needs('debian-13');
const site = new SystemSite();
let desk: VirtualMachine;

beforeAll(async () => {
  desk = await site.boot('desk', 'debian-13');
  await desk.run(addDas);
});

/** Prints the output of `nohup` when the command has ended. */
const readOutput = 'tail --pid $(cat pid) -f /dev/null && cat output';

it('runs the first job under nohup, and continues it after a logout', async () => {
  const job = new HeldJob(desk, 'nohup');
  expect(await job.startWithNohup()).not.toMatch(/log ?out/);
  await job.finish();
  expect(await job.expectResult(readOutput)).toBe('1 2 3');
});

it('continues a job of --detach after a logout', async () => {
  const job = new HeldJob(desk, 'detach');
  expect(await job.detach()).not.toMatch(/log ?out/);
  await job.finish();
  expect(await job.expectResult('das results last')).toBe('1 2 3');
});

describe('after a reboot during a job, with KillUserProcesses=yes', () => {
  const waitForKills = (): Promise<void> => desk.waitUntil('! ps -u bob -o unit= | grep session-');

  it('says what keeps a detached retry running, which then repeats only the interrupted item', async () => {
    const job = new HeldJob(desk, 'reboot');
    await job.startWithNohup();
    await desk.reboot();
    await desk.run(killAtLogout, 'root');
    // The last command shows that logind kills, because the wait would not end otherwise.
    const messages = await desk.run(
      `cd ${job.folder}
      das retry last --detach 2>&1 | tee messages
      eval "$(sed -n 's/.*To keep them, run: //p' messages)"
      setsid -f nohup sleep infinity &>/dev/null`,
      'bob',
      ['-tt'],
    );
    expect(messages).toContain('warning: when you log out');
    await waitForKills();
    await job.finish();
    expect(await job.expectResult('das results last')).toBe('1 2 2 3');
  });

  it('continues a job under nohup, without another warning', async () => {
    const job = new HeldJob(desk, 'killed');
    expect(await job.startWithNohup()).not.toMatch(/log ?out/);
    await waitForKills();
    await job.finish();
    expect(await job.expectResult(readOutput)).toBe('1 2 3');
  });
});

describe('as a service', () => {
  it('starts', async () => {
    expect(await desk.run('das up --detach; das service install; sync')).toContain('ready; systemd runs `das up`');
  });

  it('lets the kernel limit the memory of an item with cgroup v2, and continues', async () => {
    const ended = await desk.shell(
      `das run --memory 100M 'dd if=/dev/zero of=/dev/null count=1 bs={} && echo {}' ::: 1M 600M`,
    );
    expect(ended).toMatchObject({ code: 1, stdout: '1M\n', stderr: expect.stringContaining('memory') });
    expect(await desk.run('dmesg', 'root')).toMatch(/oom_memcg=\S*\/das\.service\/das-\d+\/\d+,/);
    expect(await desk.run('systemctl --user show das --value -p NRestarts')).toBe('0');
  });

  it('starts without a login after a power cut, and a retry completes the files of the job', async () => {
    const job = new HeldJob(desk, 'power-cut');
    await job.startWithNohup();
    await desk.cutPower();
    await desk.boot();
    await desk.waitUntil('pgrep -u bob nats-server');
    await job.release();
    // The first item runs again unless a flush has saved its file.
    expect(await job.expectResult('das retry last')).toMatch(/^1 2 (1 )?2 3$/);
  });
});
