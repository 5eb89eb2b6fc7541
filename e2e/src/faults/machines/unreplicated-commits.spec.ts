// @tier release
import { setTimeout as pause } from 'node:timers/promises';
import { dasProgram, until } from '../../support/harness.js';
import { waitForFault } from '../network/status.js';
import { faults } from './faults.js';
import { blockDatabase, createCheck, expectNoLoss, interruptCommits, runStatement } from './outage.js';
import { listOthers } from './servers.js';

describe('no acknowledged job is lost', () => {
  const check = createCheck();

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
      expect((await waitForFault(servers.site, primary, 'standby')).next).toContain(`port 5432 of ${primary}`);
      await servers.site.run(primary, ['nft', 'delete table ip block']);
    }),
  );

  check('if the last primary is away, and das node replace refuses to remove it', (servers, primary) =>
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
      await faults['loses power'].end(servers, primary);
    }),
  );
});
