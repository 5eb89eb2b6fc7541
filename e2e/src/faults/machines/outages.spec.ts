import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { dasProgram, until } from '../../harness.js';
import { full } from '../work.js';
import { expectSurvival, faults } from './faults.js';
import { SmallJobs } from './load.js';
import { type Servers, canHaveServers, client, listOthers, machines, serversForTests, testMs } from './servers.js';

/** Other machines then cannot reach the database of this machine, but Patroni keeps its lease. */
const blockDatabase =
  'add table ip block; add chain ip block in { type filter hook input priority 0; }; add rule ip block in iifname das0 tcp dport 5432 drop';

function runStatement(servers: Servers, machine: string, text: string): Promise<string> {
  const url = readFileSync(join(servers.site.getHome(machine), 'servers/database-url'), 'utf8').trim();
  return servers.site.run(machine, ['psql', '-XAtc', text, url]);
}

/** Ends the sessions whose commits wait for a standby, which makes these commits visible. Resolves with their number. */
async function interruptCommits(servers: Servers, machine: string): Promise<number> {
  const text = `select count(pg_terminate_backend(pid)) from pg_stat_activity where wait_event = 'SyncRep' and usename = user`;
  return Number(await runStatement(servers, machine, text));
}

/** Runs `act` while small jobs arrive. Checks all of them on `machine` when the cluster is complete again. */
async function expectNoLoss(
  servers: Servers,
  machine: string,
  act: (small: SmallJobs) => Promise<void>,
): Promise<void> {
  using small = new SmallJobs(servers);
  await small.waitForNext();
  await act(small);
  await servers.waitUntilComplete();
  await small.waitForNext();
  await small.expectAll(machine);
}

(canHaveServers && full ? describe : describe.skip)('no acknowledged job is lost', () => {
  const withServers = serversForTests();
  const check = (title: string, test: (servers: Servers, primary: string) => Promise<void>): void =>
    it(title, () => withServers(async (servers) => test(servers, await servers.waitUntilComplete())), testMs);

  check('if the primary returns after a partition of 70 s', (servers, machine) =>
    expectSurvival(servers, { machine, fault: 'is cut off', isPrimary: true, forMs: 70_000 }),
  );

  check('if only the primary has a commit, shows it, and then loses power', (servers, primary) =>
    expectNoLoss(servers, primary, async (small) => {
      small.contacts = [primary];
      await servers.site.run(primary, ['nft', blockDatabase]);
      for (let round = 0; round < 2; round++) {
        small.submit();
        await until('a commit is interrupted', async () => (await interruptCommits(servers, primary)) > 0);
      }
      await servers.cutPower(primary);
      await servers.site.run(primary, ['nft', 'delete table ip block']);
      small.contacts = listOthers(primary);
      // If Patroni has already noticed that the standbys were behind, it waits for the old primary. Otherwise it promotes one of them.
      await pause(35_000);
      await faults['loses power'].end(servers, primary);
    }),
  );

  check('while no standby is connected, and das status says that commits wait', (servers, primary) =>
    expectNoLoss(servers, primary, async () => {
      await servers.site.run(primary, ['nft', blockDatabase]);
      await servers.waitForSurvival(primary, 'commits wait', ({ reasons }) => reasons.join().includes('no standby'));
      expect(await servers.site.run(primary, [process.execPath, dasProgram, 'status'])).toContain(
        'no standby is ready, so commits wait',
      );
      await servers.site.run(primary, ['nft', 'delete table ip block']);
    }),
  );

  check('if all machines lose power, and boot 60 s apart', (servers, primary) =>
    expectNoLoss(servers, primary, async (small) => {
      await Promise.all(machines.map((machine) => servers.isolate(machine)));
      for (const machine of machines) await servers.kill(machine);
      await servers.site.network.heal();
      const [first = '', second = ''] = listOthers(primary);
      servers.boot(first);
      await pause(60_000);
      servers.boot(second);
      small.contacts = [first, second];
      await Promise.all([small.waitForNext(), pause(60_000)]);
      servers.boot(primary);
    }),
  );

  check('if a joined machine restarts while the first machine is down', (servers) =>
    expectNoLoss(servers, 'node-1', async (small) => {
      await servers.cutPower('node-1');
      small.contacts = ['node-2'];
      await small.waitForNext();
      await servers.cutPower('node-2');
      await servers.site.network.between(['node-2'], ['node-3', client], {});
      servers.boot('node-2');
      await small.waitForNext();
      await faults['loses power'].end(servers, 'node-1');
    }),
  );

  check('if a standby returns after the primary has deleted the WAL that it needs', (servers, primary) =>
    expectNoLoss(servers, primary, async (small) => {
      const [away = ''] = listOthers(primary);
      small.contacts = listOthers(away);
      await servers.cutPower(away);
      await small.waitForNext();
      const segment = await runStatement(servers, primary, 'select pg_walfile_name(pg_current_wal_lsn())');
      const needed = join(servers.site.getHome(primary), 'servers/postgres/data/pg_wal', segment.trim());
      expect(existsSync(needed)).toBe(true);
      const write = `select pg_logical_emit_message(true, 'test', repeat('x', 100000000))`;
      for (let round = 0; round < 70 && existsSync(needed); round++) await runStatement(servers, primary, write);
      await until('the WAL is deleted', async () => !existsSync(needed));
      await faults['loses power'].end(servers, away);
    }),
  );

  check('if the last primary is away, and das server replace refuses to remove it', (servers, primary) =>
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
      const replacing = servers.site.run(first, [process.execPath, dasProgram, 'server', 'replace', primary]);
      await expect(replacing).rejects.toThrow('may have the latest commits');
      await faults['loses power'].end(servers, primary);
    }),
  );

  check('if a machine is replaced by one with an empty disk, which then becomes the primary', (servers) =>
    expectNoLoss(servers, 'node-3', async (small) => {
      await servers.cutPower('node-3');
      await servers.eraseDisk('node-3');
      small.contacts = listOthers('node-3');
      await small.waitForNext();
      const printed = await servers.site.run('node-2', [process.execPath, dasProgram, 'server', 'replace', 'node-3']);
      const [, url = '', invitation = ''] = /das join (\S+) (\S+) --server/.exec(printed) ?? [];
      await servers.site.network.heal();
      await servers.join('node-3', url, invitation);
      await servers.movePrimary('node-3');
    }),
  );
});
