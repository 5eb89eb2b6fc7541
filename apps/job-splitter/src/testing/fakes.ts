import {
  type Functions,
  clusterActivity,
  clusterStatus,
  getLeader,
  inspectScript,
  listMembers,
  listNodeRows,
  listRunningAttempts,
  slotHistory,
} from '@das/contracts';
import { type JobId, type NodeId, parseNodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';

const names = ['split', 'map', 'combine', 'reduce', 'gather', 'main'] as const;

/** A fake executor that finds functions by a text pattern, which is sufficient for tests of the API. `inspected` counts its requests. */
export class FakeExecutor {
  inspected = 0;
  constructor(private readonly bus: ServiceBus) {}

  async start(): Promise<this> {
    await this.bus.handle(inspectScript, async ({ codeText }) => {
      this.inspected += 1;
      const broken = codeText.split('\n').findIndex((line) => line.includes('def map(:'));
      if (broken >= 0) return { fault: { line: broken + 1, column: 9, text: 'def map(:', message: 'invalid syntax' } };
      const defined = names.map((name) => [name, codeText.includes(`def ${name}(`)]);
      return { functions: Object.fromEntries(defined) as Functions };
    });
    return this;
  }
}

/** Starts fake membership, election and telemetry services of a cluster with two nodes, for the API of `node-1`. */
export async function startFakeCluster(bus: ServiceBus, leader: () => NodeId | undefined): Promise<void> {
  const alive = { state: 'alive', incarnation: 1, address: '127.0.0.1:2', version: '0.1.0', sinceMs: 5 } as const;
  const announced = { services: ['executor', 'membership'], labels: {} };
  const members = [
    { ...alive, ...announced, node: parseNodeId('node-1'), restUrl: 'http://127.0.0.1:1', slots: 2 },
    { ...alive, ...announced, node: parseNodeId('node-2') },
  ];
  await bus.handle(listMembers, async () => ({ members }));
  const rows = members.map(({ node, ...report }) => ({ name: node, role: 'control' as const, report }));
  await bus.handle(listNodeRows, async () => ({ nodes: rows }));
  await bus.handle(getLeader, async () => {
    const node = leader();
    return node === undefined ? { term: 3 } : { leader: node, term: 3 };
  });
  await bus.handle(clusterActivity, async () => ({
    changes: [{ at: 1, kind: 'good' as const, what: 'node-1 joined', more: 'it has 2 slots' }],
    alerts: [],
  }));
  await bus.handle(listRunningAttempts, async () => ({ nodes: [], omitted: 0 }));
  await bus.handle(slotHistory, async ({ minutes }) => ({
    until: 2_000,
    stepMs: (minutes * 60_000) / 450,
    all: [3],
    other: [0],
    cpu: {},
    jobs: [{ id: 'j-gone' as JobId, slots: [1] }],
  }));
  const load = { running: 1, queued: 2, committing: 0, workers: 3, rssBytes: 4, draining: false, agoMs: 5 };
  await bus.handle(clusterStatus, async () => ({ nodes: [{ node: parseNodeId('node-1'), slots: 3, ...load }] }));
}
