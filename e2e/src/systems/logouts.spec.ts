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

it('runs the first job', async () => {
  const serial = await desk.run('for file in .profile .bashrc; do wc -w $file; done');
  expect(await desk.run('das run wc -w ::: .profile .bashrc')).toBe(serial);
});

it('continues a job of --detach after a logout', async () => {
  const job = new HeldJob(desk, 'detach');
  expect(await job.detach()).not.toMatch(/log ?out/);
  await job.finish();
  expect(await job.expectResult('das results last')).toBe('1 2 3');
});

it('continues a job under nohup after a logout', async () => {
  const job = new HeldJob(desk, 'nohup');
  expect(await job.startWithNohup()).not.toMatch(/log ?out/);
  await job.finish();
  expect(await job.expectResult(readOutput)).toBe('1 2 3');
});

describe('with KillUserProcesses=yes', () => {
  beforeAll(() => desk.run(`das down\n${killAtLogout}`));
  const waitForKills = () => desk.waitUntil('! ps -u bob -o unit= | grep session-');

  it('says what to do before the logout, and the job of --detach then continues', async () => {
    const job = new HeldJob(desk, 'killed-detach');
    // logind must end the second command.
    const beforeLogout = `eval "$(sed -n 's/.*To keep them, run: //p' messages)"; setsid -f nohup sleep infinity &>/dev/null`;
    expect(await job.detach(beforeLogout)).toContain('warning: when you log out');
    await waitForKills();
    await job.finish();
    expect(await job.expectResult('das results last')).toBe('1 2 3');
  });

  it('continues a job under nohup, without another warning', async () => {
    const job = new HeldJob(desk, 'killed-nohup');
    expect(await job.startWithNohup()).not.toMatch(/log ?out/);
    await waitForKills();
    await job.finish();
    expect(await job.expectResult(readOutput)).toBe('1 2 3');
  });
});
