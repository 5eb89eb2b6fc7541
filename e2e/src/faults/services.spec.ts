import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServiceName } from '@das/platform';
import { clusterForTests, until } from '../harness.js';
import { expectCompleteResult, full, waitForMidway, parseNodeNumber, work } from './work.js';

const services: readonly ServiceName[] = [
  'membership',
  'election',
  'job-splitter',
  'executor',
  'results-store',
  'telemetry',
];
const pausedMs = 5_000;
/** A job that takes about 8 s on three nodes with two slots each. This is longer than the time for which a service is suspended. */
const long = work(400, 0.12);
const short = work(240, 0.08);

const running = clusterForTests({ split: true });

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

/** Functions that stop or suspend the process of a service. They resolve when the service runs again. */
const faults: Readonly<Record<string, (node: string, service: ServiceName) => Promise<void>>> = {
  SIGKILL: stopWith('SIGKILL'),
  SIGTERM: stopWith('SIGTERM'),
  'SIGSTOP for 5 s': async (node, service) => {
    const pid = await readPid(node, service);
    process.kill(pid, 'SIGSTOP');
    try {
      await new Promise((done) => setTimeout(done, pausedMs));
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  },
};

function stopWith(signal: NodeJS.Signals): (node: string, service: ServiceName) => Promise<void> {
  return async (node, service) => {
    const pid = await readPid(node, service);
    process.kill(pid, signal);
    await waitForReplacement(node, service, pid);
  };
}

/** Chooses two nodes: `victim` gets the fault, and `watcher` receives the requests of the test. */
async function chooseNodes(onLeader: boolean): Promise<{ victim: string; watcher: number }> {
  const leader = await until('a leader is known', async () => (await running.node(1).leader()).leader);
  const victim = onLeader ? leader : nodes.find((node) => node !== leader)!;
  return { victim, watcher: parseNodeNumber(nodes.find((node) => node !== victim && node !== leader)!) };
}

async function testFault(fault: string, service: ServiceName, onLeader: boolean): Promise<void> {
  const { victim, watcher } = await chooseNodes(onLeader);
  const rest = running.node(watcher);
  const shape = fault.startsWith('SIGSTOP') ? long : short;
  const job = await rest.submit(shape.submission);
  await waitForMidway(rest, job.id, shape);
  await faults[fault]!(victim, service);
  await running.waitForEnd(job.id, watcher);
  await expectCompleteResult(rest, job.id, shape);
}

type Case = readonly [string, ServiceName, 'leader' | 'other node'];

/** The cases that run in CI: each kind of fault, for the services that every part of a job depends on. */
const representative: readonly Case[] = [
  ...(['job-splitter', 'executor', 'results-store'] as const).map((service): Case => ['SIGKILL', service, 'leader']),
  ['SIGSTOP for 5 s', 'job-splitter', 'leader'],
  ['SIGTERM', 'executor', 'other node'],
];
const matrix = Object.keys(faults).flatMap((fault) =>
  services.flatMap((service) => (['leader', 'other node'] as const).map((where): Case => [fault, service, where])),
);

describe('a fault of a service during a job', () => {
  it.each(full ? matrix : representative)('%s of %s on the %s loses and repeats no result', (fault, service, where) =>
    testFault(fault, service, where === 'leader'),
  );
});

describe('a rolling restart during a job', () => {
  it.each(full ? services : (['election'] as const))(
    'of %s on all nodes loses and repeats no result',
    async (service) => {
      const rest = running.node(1);
      const job = await rest.submit(long.submission);
      await waitForMidway(rest, job.id, long);
      for (const node of nodes) await stopWith('SIGTERM')(node, service);
      await running.waitForEnd(job.id);
      await expectCompleteResult(rest, job.id, long);
    },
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
