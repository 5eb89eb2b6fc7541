// @tier slice
import { setTimeout as pause } from 'node:timers/promises';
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
      await pause(60_000);
      servers.boot(second);
      small.contacts = [first, second];
      await Promise.all([small.waitForNext(), pause(60_000)]);
      servers.boot(primary);
    }),
  );
});
