// @tier release
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServiceName } from '@das/platform';
import type { Gate } from '../support/gate.js';
import { clusterForTests, until } from '../support/harness.js';
import { findRoles, parseNodeNumber, runWithFault, work } from './work.js';

const services: readonly ServiceName[] = [
  'membership',
  'election',
  'job-splitter',
  'executor',
  'results-store',
  'telemetry',
];
const pausedMs = 5_000;

const running = clusterForTests({ split: true, detectors: 'real' });

const nodes = ['node-1', 'node-2', 'node-3'];

async function readPid(node: string, service: ServiceName): Promise<number> {
  return Number(await readFile(join(running.home, 'pids', `${node}-${service}.pid`), 'utf8'));
}

/** Waits until a new process runs the service and the node is ready. `pid`: the process ID of the old process. */
const waitForReplacement = (node: string, service: ServiceName, pid: number): Promise<true> =>
  until(`${service} of ${node} is running again`, async () => {
    const now = await readPid(node, service);
    if (now === pid || !process.kill(now, 0)) return undefined;
    return (await running.node(parseNodeNumber(node)).raw('/health/ready')).ok;
  });

type Fault = (node: string, service: ServiceName, gate?: Gate) => Promise<void>;

/** Functions that stop or suspend the process of a service. They resolve when the service runs again. */
const faults: Readonly<Record<string, Fault>> = {
  SIGKILL: stopWith('SIGKILL'),
  SIGTERM: stopWith('SIGTERM'),
  'SIGSTOP for 5 s': async (node, service, gate) => {
    const pid = await readPid(node, service);
    process.kill(pid, 'SIGSTOP');
    try {
      gate?.open();
      await new Promise((done) => setTimeout(done, pausedMs));
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  },
};

function stopWith(signal: NodeJS.Signals): Fault {
  return async (node, service, gate) => {
    const pid = await readPid(node, service);
    process.kill(pid, signal);
    gate?.open();
    await waitForReplacement(node, service, pid);
  };
}

/** The gate opens right after the signal, so that parts end while the service is away. */
async function testFault(fault: string, service: ServiceName, onLeader: boolean): Promise<void> {
  const { leader, others } = await findRoles(running.node(1));
  const victim = onLeader ? leader : others[0];
  const causeFault = (gate: Gate) => faults[fault]!(victim, service, gate);
  await runWithFault(running.node(parseNodeNumber(others[1])), causeFault, victim);
}

const matrix = Object.keys(faults).flatMap((fault) =>
  services.flatMap((service) => ['leader', 'other node'].map((where) => [fault, service, where] as const)),
);

describe('a fault of a service during a job', () => {
  it.each(matrix)('%s of %s on the %s loses and repeats no result', (fault, service, where) =>
    testFault(fault, service, where === 'leader'),
  );
});

describe('a rolling restart during a job', () => {
  it.each(services)('of %s on all nodes loses and repeats no result', (service) =>
    runWithFault(running.node(1), async () => {
      for (const node of nodes) await stopWith('SIGTERM')(node, service);
    }),
  );
});

it('every node returns results after two of three results-stores were killed', async () => {
  const pids = await Promise.all(nodes.map((node) => readPid(node, 'results-store')));
  expect(new Set(pids).size).toBe(3);
  const shape = work(50, 0);
  const job = await running.node(1).submit(shape.submission);
  await running.waitForEnd(job.id, 2);
  process.kill(pids[0]!, 'SIGKILL');
  process.kill(pids[1]!, 'SIGKILL');
  const results = await Promise.all([1, 2, 3].map((node) => running.node(node).results(job.id)));
  expect(new Set(results)).toEqual(new Set([shape.expected]));
});
