// @tier systems
// Debian 13 as the machine of a person, with real systemd and control groups of version 2. The tests are one story.
import { needs } from '@das/testing/run';
import { addDas } from './setups.js';
import { SystemSite } from './site.js';
import type { VirtualMachine } from './virtual-machine.js';

needs('debian-13');
const site = new SystemSite();
let desk: VirtualMachine;

beforeAll(async () => {
  desk = await site.boot('desk', 'debian-13');
  await desk.run(addDas);
});

/** The second item needs more than its limit. */
async function exceedMemory(): Promise<void> {
  const command = `python3 -c "import time; kept = b'x' * ({} << 20); time.sleep({}); print({})"`;
  const ended = await desk.shell(`das run --memory 100M "${command.replaceAll('"', '\\"')}" ::: 1 600`);
  expect(ended).toMatchObject({ code: 1, stdout: '1\n', stderr: expect.stringMatching(/memory/) });
}

it('limits memory in a login session, whose control group belongs to root', async () => {
  await desk.run('das up --detach');
  await exceedMemory();
});

it('installs a service that starts at boot, without a login', async () => {
  const messages = await desk.run('das service install 2>&1');
  expect(messages).toContain('ready; systemd runs `das up`');
  // Without polkit, only root can turn lingering on.
  await desk.run(/`(sudo loginctl .*)`/.exec(messages)![1]!);
  await desk.reboot();
  await desk.waitUntil('pgrep -u bob nats-server');
  expect(await desk.run('das run cat ::: /proc/self/cgroup')).toMatch(/^0::.*\/das\.service\/das-\d+\/\d+$/);
});

it('lets the kernel limit the memory of an item, and the service continues', async () => {
  await exceedMemory();
  expect(await desk.run('dmesg', 'root')).toMatch(/CONSTRAINT_MEMCG.*oom_memcg=\S*\/das\.service\/das-\d+\/\d+,/);
  expect(await desk.run('systemctl --user show das --value -p NRestarts')).toBe('0');
});

it('leaves no process after the service is uninstalled', async () => {
  await desk.run('das service uninstall');
  expect(await desk.run('ps -u bob -o args=', 'root')).not.toMatch(/das|postgres|nats|python/);
});
