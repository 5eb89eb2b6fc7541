// @tier release
import { setTimeout as pause } from 'node:timers/promises';
import { runDas, waitForFault } from '../network/status.js';
import { expectSurvival } from './faults.js';
import { createCheck, expectNoLoss } from './outage.js';
import { listOthers, machines } from './servers.js';

describe('no acknowledged job is lost', () => {
  const check = createCheck();

  check('if the primary returns after a partition of 70 s', (servers, machine) =>
    expectSurvival(servers, { machine, fault: 'is cut off', isPrimary: true, forMs: 70_000 }),
  );

  check('if all machines lose power, and boot 60 s apart', (servers, primary) =>
    expectNoLoss(servers, primary, async (small) => {
      await Promise.all(machines.map((machine) => servers.isolate(machine)));
      for (const machine of machines) await servers.cutPower(machine);
      await servers.site.network.heal();
      const [first = '', second = ''] = listOthers(primary);
      servers.boot(first);
      const [{ cause, next }] = await Promise.all([waitForFault(servers.site, first, 'majority'), pause(60_000)]);
      expect([cause, cause]).toEqual([expect.stringContaining(second), expect.stringContaining(primary)]);
      expect((await runDas(servers.site, first, 'nodes')).text).toMatch(/not ready; .*status` shows the cause/);
      expect(next).toContain('`das up --detach`');
      servers.boot(second);
      small.contacts = [first, second];
      await Promise.all([small.waitForNext(), pause(60_000)]);
      servers.boot(primary);
    }),
  );
});
