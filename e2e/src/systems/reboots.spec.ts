// @tier systems
// Debian 13 as the machine of a person. The tests are one story, because each start of a cluster takes minutes without KVM.
import { needs } from '@das/testing/run';
import { HeldJob } from './held-job.js';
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

it('repeats only the interrupted item after a reboot', async () => {
  const job = new HeldJob(desk, 'reboot');
  await job.startWithNohup();
  await desk.reboot();
  await job.release();
  expect(await job.expectResult('das retry last')).toBe('1 2 2 3');
});

it('has all files after a power cut and a retry', async () => {
  const job = new HeldJob(desk, 'power-cut');
  await job.startWithNohup();
  await desk.cutPower();
  await desk.boot();
  await job.release();
  // The first item runs again unless a flush has saved its file.
  expect(await job.expectResult('das retry last')).toMatch(/^1 2 (1 )?2 3$/);
});
