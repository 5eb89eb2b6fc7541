// @tier release
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../support/harness.js';
import { faults } from './faults.js';
import { createCheck, expectNoLoss, runStatement } from './outage.js';
import { client, listOthers } from './servers.js';

describe('no acknowledged job is lost', () => {
  const check = createCheck();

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

  check('if a machine is replaced by one with an empty disk, which then becomes the primary', (servers) =>
    expectNoLoss(servers, 'node-3', async (small) => {
      await servers.cutPower('node-3');
      await servers.eraseDisk('node-3');
      small.contacts = listOthers('node-3');
      await small.waitForNext();
      const printed = await servers.site.dasOn('node-2', 'node', 'replace', 'node-3', '--yes');
      const [, invitation = '', url = ''] = /echo (\S+) \| .*das join (\S+) - --server/.exec(printed) ?? [];
      await servers.site.network.heal();
      await servers.join('node-3', url, invitation);
      await servers.movePrimary('node-3');
    }),
  );
});
