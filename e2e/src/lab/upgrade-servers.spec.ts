// @tier release
import { startFileJob, waitForJob } from '../faults/machines/load.js';
import { createCheck, expectNoLoss } from '../faults/machines/outage.js';
import { type Servers, machines } from '../faults/machines/servers.js';
import { Gate } from '../support/gate.js';
import { script, sleepy, until } from '../support/harness.js';
import { getRejection } from '../support/rest.js';
import { type Build, Installation, versions } from './next-version.js';

/** Stops a machine, installs a build, and starts the machine. Does not wait until it is ready. */
async function reinstall(servers: Servers, machine: string, build: Build) {
  await servers.site.dasOn(machine, 'down');
  const installation = new Installation(build);
  servers.site.installations.set(machine, installation);
  return { installation, up: servers.boot(machine) };
}

async function upgrade(servers: Servers, machine: string): Promise<void> {
  await (await reinstall(servers, machine, 'next')).up.printed(/ready; press/);
  await servers.waitUntilComplete();
}

const coloured = { code: script(sleepy(0)), input: { range: [0, 1] }, colour: 'red' };

createCheck()('three server machines are upgraded one after the other while jobs run', async (servers) => {
  using gate = new Gate();
  const checkFileJob = await startFileJob(servers, 'node-1', gate);
  await expectNoLoss(servers, 'node-1', async (small) => {
    await upgrade(servers, 'node-1');
    // The old nodes keep working on the migrated tables.
    small.contacts = ['node-2', 'node-3'];
    await small.waitForNext();
    small.contacts = machines;
    const { message } = await getRejection(servers.rest('node-1').submit(coloured));
    expect(message).toMatch(/the option colour is too new for node-2 .*, node-3/);

    // This machine reboots before its upgrade. Its node waits for the installation, and its servers run.
    const { installation, up } = await reinstall(servers, 'node-2', 'current');
    await up.printed(/the database needs version \S+bbbbbbbb/);
    await small.waitForNext();
    installation.install('next');
    await up.printed(/ready; press/);
    await servers.waitUntilComplete();

    await upgrade(servers, 'node-3');
    // The small jobs need the slots.
    gate.open();
  });
  await checkFileJob();
  await until('all nodes have the new version', async () =>
    (await servers.rest('node-3').nodes()).every(({ version }) => version === versions.next),
  );
  const { id } = await servers.ask('node-3', (rest) => rest.submit(coloured));
  expect(await waitForJob(servers, 'node-3', id)).toMatchObject({ state: 'succeeded' });
});
