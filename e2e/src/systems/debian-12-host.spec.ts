// @tier systems
import { needs } from '@das/testing/run';
import { runHostJob } from './host-job.js';
import { addNodeJs } from './setups.js';
import { SystemSite } from './site.js';

needs('debian-12');
const site = new SystemSite();

it('runs a job on Debian 12, and leaves nothing there after its removal', async () => {
  const host = await site.boot('lab', 'debian-12');
  await host.run(addNodeJs);
  const listOwnFiles = (): Promise<string> => host.run('find /home /tmp /var/tmp /dev/shm -user bob | sort', 'root');
  const before = await listOwnFiles();
  expect(await runHostJob(site.laptop, 'lab')).toMatch(/^6\.1\.[^,]*$/);
  await site.laptop.run('das node remove lab');
  expect(await listOwnFiles()).toBe(before);
  await host.waitUntil('! pgrep -u bob');
});
