// @tier systems
// Linux 5.10 has no Landlock, and the image has no bubblewrap. So this host has no sandbox.
import { needs } from '@das/testing/run';
import { runHostJob } from './host-job.js';
import { SystemSite } from './site.js';

needs('debian-11');
const site = new SystemSite();
beforeAll(() => site.boot('lab', 'debian-11'));

it('runs a job on Debian 11, with the Node.js that it uploads', async () => {
  expect(await runHostJob(site.laptop, 'lab')).toMatch(/^5\.10\.[^,]*$/);
});

it('runs no sandbox job there', async () => {
  const { code, stdout, stderr } = await site.laptop.shell('das run --sandbox -S 0/:,lab echo ::: 1');
  expect(code).not.toBe(0);
  expect(stdout).toBe('');
  expect(stderr).toMatch(/lab.*sandbox/);
});
