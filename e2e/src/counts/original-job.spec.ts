// @tier ci
// Counts what decides the speed-up of the original job (ADR 2). `bench/speedup.mjs` measures its time.
import { runVirtualJob } from '@das/scheduler/testing';
import { clusterForTests, script, until } from '../support/harness.js';
import { countRole } from '../support/processes.js';
import { exactly, expectCounts, roughly } from './gate.js';

const running = clusterForTests({
  nodes: 2,
  slots: 2,
  split: false,
  // The empty text selects the default.
  nodeEnv: (node) => ({ DAS_SANDBOX_START: node === 'node-1' ? '' : 'lazy' }),
});

const countWorkers = (node: string): number => countRole(running.cluster.getNode(node).pid, 'worker');

it.each([1, 5])('the original job on %d nodes has the recorded parts', (nodes) => {
  // With the quota of the benchmark, an item of 15 ms takes 50 ms.
  const { parts, idleMs } = runVirtualJob({ nodes, items: 1_200, itemMs: 50 });
  expectCounts(`the original job in virtual time, N = ${nodes}`, {
    parts: exactly(parts),
    'idle ms of a node': roughly(idleMs),
  });
});

it('a node starts both sandboxes before its first job, unless it is lazy', async () => {
  await until('node-1 has a worker in each sandbox', async () => countWorkers('node-1') === 2);
  expect(countWorkers('node-2')).toBe(0);
});

it('a node without a part starts its workers while a job is split', async () => {
  const code = script('import time\ndef split():\n    time.sleep(600)\n    yield 1\ndef map(n):\n    return n\n');
  // The node that receives a job also runs its `split`.
  await running.node(1).submit({ code, network: true });
  await until('node-2 has a worker of both kinds for each slot', async () => countWorkers('node-2') >= 4);
});
