// @tier systems
// Debian 13 as the machine of a person, whose home has the database, the journals and the files of the job. The same kernel serves it.
import { needs } from '@das/testing/run';
import { HeldJob } from './held-job.js';
import { addDas, mountHomes, serveHomes } from './setups.js';
import { SystemSite } from './site.js';

needs('debian-13');
const site = new SystemSite();

it('runs, cancels and continues a job in a home on NFS, and stops its cluster', async () => {
  const desk = await site.boot('desk', 'debian-13');
  await desk.run([addDas, serveHomes, mountHomes('localhost')].join('\n'));
  const job = new HeldJob(desk, 'job');
  await job.startWithNohup();
  await desk.run('kill $(cat job/pid); tail --pid $(cat job/pid) -f /dev/null');
  await job.release();
  expect(await job.expectResult('das retry last')).toBe('1 2 2 3');
  expect(await desk.run('stat -f -c %T .local/state/das')).toBe('nfs');
  await desk.run('das down');
  await desk.waitUntil('! pgrep -u bob');
  // NFS gives this name to a file that was deleted while it was open.
  expect(await desk.run('find . -name ".nfs*"')).toBe('');
});
