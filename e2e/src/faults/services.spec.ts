// @tier ci
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServiceName } from '@das/platform';
import type { Gate } from '../support/gate.js';
import { clusterForTests, until } from '../support/harness.js';
import { findRoles, parseNodeNumber, runWithFault } from './work.js';

const running = clusterForTests({ nodes: 2, split: true, detectors: 'real' });

async function readPid(node: string, service: ServiceName): Promise<number> {
  return Number(await readFile(join(running.home, 'pids', `${node}-${service}.pid`), 'utf8'));
}

/** Resolves when a new process runs the service. The gate opens right after the signal, so that parts end while the service is away. */
async function killService(node: string, service: ServiceName, gate: Gate): Promise<void> {
  const pid = await readPid(node, service);
  process.kill(pid, 'SIGKILL');
  gate.open();
  await until(`${service} of ${node} is running again`, async () => {
    const now = await readPid(node, service);
    if (now === pid || !process.kill(now, 0)) return undefined;
    return (await running.node(parseNodeNumber(node)).raw('/health/ready')).ok;
  });
}

describe('a job on services in separate processes', () => {
  it.each<ServiceName>(['results-store', 'executor', 'job-splitter'])(
    'loses and repeats no result if the %s of the leader is killed',
    async (service) => {
      const { leader, others } = await findRoles(running.node(1));
      await runWithFault(
        running.node(parseNodeNumber(others[0])),
        (gate) => killService(leader, service, gate),
        leader,
      );
    },
  );
});
