// @tier systems
// The tests are one story, because each start of a node takes minutes without KVM.
import { formatLauncherInstall } from '@das/sandbox';
import { needs } from '@das/testing/run';
import { runHostJob } from './host-job.js';
import { addNodeJs, killAtLogout, mountHomes, serveHomes } from './setups.js';
import { SystemSite } from './site.js';
import type { VirtualMachine } from './virtual-machine.js';

needs('debian-13');
const site = new SystemSite();
let host: VirtualMachine;

beforeAll(async () => {
  host = await site.boot('lab', 'debian-13');
  await host.run(
    [addNodeJs, serveHomes, mountHomes('localhost'), formatLauncherInstall(1600), killAtLogout].join('\n'),
  );
});

describe('Debian 13 with a home on NFS, the AppArmor profile and KillUserProcesses=yes', () => {
  it('runs a job', async () => {
    expect(await runHostJob(site.laptop, 'lab')).toMatch(/^6\.12\.[^,]*$/);
    expect(await host.run('stat -f -c %T .cache/das/ssh/nodes')).toBe('nfs');
  });

  // The kernel of Debian lacks the restriction of Ubuntu, so the job would also run without the profile.
  it('runs items through the launcher, outside the login session', async () => {
    const output = await site.laptop.run(
      'mkdir label; cd label; das run -S 0/:,lab ": {}; cat /proc/self/attr/current" ::: 1',
    );
    expect(output).toBe('das-node (unconfined)');
    expect(await host.run('ps -o uunit= $(cat .cache/das/ssh/nodes/*/run/pid)')).toMatch(/^das-.*\.scope$/);
  });

  it('leaves no file after the removal of its node', async () => {
    await site.laptop.run('das node remove lab');
    expect(await host.run('find . -path "./.cache*"')).toBe('');
  });
});
