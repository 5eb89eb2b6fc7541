// @tier release
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { findServerPrograms } from '@das/replication/check';
import { type Build, Installation, versions } from '../../lab/next-version.js';
import { Gate } from '../../support/gate.js';
import { dasProgram, script, sleepy, until } from '../../support/harness.js';
import { getRejection } from '../../support/rest.js';
import { runDas, waitForFault } from '../network/status.js';
import { startFileJob, waitForJob } from './load.js';
import { blockDatabase, createCheck, expectNoLoss, runStatement } from './outage.js';
import { type Servers, listOthers, machines } from './servers.js';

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

describe('three server machines', () => {
  const check = createCheck();

  check('lose no job when the primary loses power, and report the missing standby', async (servers, primary) => {
    const [other = ''] = listOthers(primary);
    const waitForStatus = (machine: string, pattern: RegExp) =>
      until(`das status prints ${pattern}`, async () =>
        pattern.test((await runDas(servers.site, machine, 'status')).text),
      );
    await expectNoLoss(servers, primary, async (small) => {
      using gate = new Gate();
      const expectJob = await startFileJob(servers, primary, gate);
      small.contacts = listOthers(primary);
      await servers.cutPower(primary);
      gate.open();
      await Promise.all([expectJob(), small.waitForNext()]);
      await until('the alert begins', async () => {
        const { alerts } = await servers.rest(other).call(api.listAlerts, {});
        return alerts.some(({ code, until }) => code === 'REDUNDANCY_LOST' && until === undefined);
      });
      await waitForStatus(other, /primary node-\d, standbys node-\d\n.*machine: no\n.*no spare standby/);
      await servers.restorePower(primary);
    });
    await waitForStatus(primary, /standbys node-\d, node-\d\n +survives the loss of one machine: yes/);
  });

  check('lose no job if the last primary is away, and das node replace refuses to remove it', (servers, primary) =>
    expectNoLoss(servers, primary, async (small) => {
      const [first = '', second = ''] = listOthers(primary);
      small.contacts = [primary];
      await servers.site.run(primary, ['nft', blockDatabase]);
      const noStandby = async () =>
        (await runStatement(servers, primary, 'show synchronous_standby_names')).includes('*');
      await until('Patroni has given up the standbys', noStandby);
      await servers.cutPower(primary);
      await servers.site.run(primary, ['nft', 'delete table ip block']);
      small.contacts = [first, second];
      const replacing = servers.site.run(first, [process.execPath, dasProgram, 'node', 'replace', primary, '--yes']);
      await expect(replacing).rejects.toThrow('may have the latest commits');
      expect((await waitForFault(servers.site, first, 'primary')).cause).toMatch(
        new RegExp(`${primary} .* is off.*last commits`),
      );
      await servers.restorePower(primary);
    }),
  );

  check('lose no job if all lose power, and boot one after the other', (servers, primary) =>
    expectNoLoss(servers, primary, async (small) => {
      await Promise.all(machines.map((machine) => servers.isolate(machine)));
      for (const machine of machines) await servers.cutPower(machine);
      await servers.site.network.heal();
      const [first = '', second = ''] = listOthers(primary);
      servers.boot(first);
      const { cause, next } = await waitForFault(servers.site, first, 'majority');
      expect(cause).toEqual(expect.stringContaining(second));
      expect(cause).toEqual(expect.stringContaining(primary));
      expect((await runDas(servers.site, first, 'nodes')).text).toMatch(/not ready; .*status` shows the cause/);
      expect(next).toContain('`das up --detach`');
      servers.boot(second);
      small.contacts = [first, second];
      await small.waitForNext();
      servers.boot(primary);
    }),
  );

  // The upgrade cannot be undone, so this is the last test of the cluster.
  check('are upgraded one after the other while jobs run', async (servers) => {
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
    });
    await until('all nodes have the new version', async () =>
      (await servers.rest('node-3').nodes()).every(({ version }) => version === versions.next),
    );
    const { id } = await servers.ask('node-3', (rest) => rest.submit(coloured));
    expect(await waitForJob(servers, 'node-3', id)).toMatchObject({ state: 'succeeded' });
  });

  it.each([
    ['patroni', 'patroni 3.0.2', 'has version 3.0.2, but 4.0.7 or newer is needed'],
    ['nats-server', 'nats-server: v2.9.10', 'has version 2.9.10, but 2.10.27 or newer is needed'],
  ])('refuse an old %s, and name the command that installs a newer one', async (old, version, message) => {
    const bin = mkdtempSync(join(tmpdir(), 'das-old-'));
    try {
      for (const [name, file] of Object.entries(await findServerPrograms(process.env)))
        if (name !== old) symlinkSync(file, join(bin, name));
      writeFileSync(join(bin, old), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 });
      const env = { ...process.env, DAS_SERVER_BIN: bin, DAS_HOME: join(bin, 'home') };
      const args = [dasProgram, 'up', '--bind', '192.0.2.1', '--replicas', '3'];
      const address = 'ip link set lo up && ip addr add 192.0.2.1/32 dev lo && exec "$@"';
      const { status, stderr } = spawnSync('unshare', ['--net', 'sh', '-c', address, 'sh', process.execPath, ...args], {
        env,
        encoding: 'utf8',
        timeout: 90_000,
      });
      expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining(message) });
      expect(existsSync(/hint: sh '(.+?)'/.exec(stderr)?.[1] ?? '')).toBe(true);
      expect(existsSync(join(bin, 'home/servers.json'))).toBe(false);
    } finally {
      rmSync(bin, { recursive: true });
    }
  });
});
