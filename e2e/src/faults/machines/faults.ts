import { setTimeout as pause } from 'node:timers/promises';
import { Gate } from '../../support/gate.js';
import { SmallJobs, startFileJob } from './load.js';
import { type Servers, listOthers } from './servers.js';

interface MachineFault {
  readonly begin: (servers: Servers, machine: string) => unknown;
  readonly end: (servers: Servers, machine: string) => unknown;
}

const heal = (servers: Servers): Promise<void> => servers.site.network.heal();
const reboot = async (servers: Servers, machine: string): Promise<void> => {
  await heal(servers);
  servers.boot(machine);
};

/** The faults of a whole machine. */
export const faults = {
  'loses power': { begin: (servers, machine) => servers.cutPower(machine), end: reboot },
  'is killed': { begin: (servers, machine) => servers.site.halt(machine), end: reboot },
  'is cut off': { begin: (servers, machine) => servers.isolate(machine), end: heal },
  'loses one link': {
    begin: (servers, machine) => servers.site.network.between([machine], listOthers(machine).slice(0, 1), 'cut'),
    end: heal,
  },
  freezes: {
    begin: (servers, machine) => servers.site.signal(machine, 'SIGSTOP'),
    end: (servers, machine) => servers.site.signal(machine, 'SIGCONT'),
  },
} as const satisfies Record<string, MachineFault>;
export type FaultName = keyof typeof faults;

interface Loss {
  readonly machine: string;
  readonly fault: FaultName;
  readonly isPrimary: boolean;
  /** Runs after the job has ended, while the fault lasts. */
  readonly whileLost?: () => Promise<unknown>;
  /** Minimum duration of the fault (ms). */
  readonly forMs?: number;
}

/**
 * Causes a fault while `das run` is connected to the machine, and while small jobs arrive. The job must end without the machine. All
 * acknowledged jobs are checked after it has returned, because an old primary can destroy them only then.
 */
export async function expectSurvival(
  servers: Servers,
  { machine, fault, isPrimary, whileLost, forMs = 0 }: Loss,
): Promise<void> {
  const primary = await servers.waitUntilComplete();
  await servers.movePrimary(isPrimary ? machine : primary === machine ? listOthers(machine)[0]! : primary);
  using small = new SmallJobs(servers);
  await small.waitForNext();
  using gate = new Gate();
  const expectJob = await startFileJob(servers, machine, gate);
  small.contacts = listOthers(machine);
  await faults[fault].begin(servers, machine);
  gate.open();
  await Promise.all([expectJob(), small.waitForNext(), pause(forMs)]);
  await whileLost?.();
  const { pauseMs } = small;
  await faults[fault].end(servers, machine);
  await servers.waitUntilComplete();
  await small.waitForNext();
  await small.expectAll(machine);
  const role = isPrimary ? 'primary' : 'standby';
  process.stdout.write(`${role} ${machine} ${fault}: pause ${pauseMs} ms, ${small.count} acknowledged jobs\n`);
}
