import { type RequestOf, assignParts, countFreeSlots, createJob } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import type { Logger } from '@das/platform';
import { MemoryResultStore } from '@das/store-core/testing';
import { createJobSpec } from '@das/store-core/testing/contract';
import { FakeClock } from '@das/testing';
import { StoreClient } from '@das/store-client';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { JobCreatorService } from './job-creator.service.js';
import { LocalStarterService } from './local-starter.service.js';

const node = parseNodeId('node-1');
const codeText = 'def map(item): return item\n';
const log = { warn: () => undefined } as unknown as Logger;

/** The API of a node with `free` slots, and a store with a current term. */
describe('creating a job with one part', () => {
  const clock = new FakeClock();
  const store = new MemoryResultStore(clock);
  const assigned: RequestOf<typeof assignParts>[] = [];
  let free = 1;
  let bus: TypedServiceBus;
  let creator: JobCreatorService;

  beforeAll(async () => {
    let ids = 0;
    bus = new TypedServiceBus(
      new MemoryHub(clock).connect(),
      { node, service: 'api' },
      clock,
      () => `id-${(ids += 1)}`,
    );
    await store.claimTerm({ node, above: 0 });
    await bus.handle(createJob, (request, { raw }) => store.createJob(request, raw));
    await bus.handle(countFreeSlots, async () => ({ free }));
    await bus.handle(assignParts, async (request) => {
      assigned.push(request);
      return { outcome: 'accepted', highestTerm: request.leaderRef.term };
    });
    const running = new RunningUploadsService(node, bus);
    creator = new JobCreatorService(log, new StoreClient(bus, clock), running, new LocalStarterService(node, bus, log));
  });
  afterAll(() => bus.close());
  beforeEach(() => void assigned.splice(0));

  const create = async (change: Parameters<typeof createJobSpec>[0], items: number) => {
    await creator.create({ spec: createJobSpec(change), codeText }, { items });
    await new Promise(setImmediate);
    return assigned.length === 0 ? 'by the leader' : assigned.map(({ assignments }) => assignments[0]);
  };
  const one = { input: { kind: 'range', from: 7, to: 8 } } as const;

  it('assigns the part to this node, and lets its commit end the job', async () => {
    free = 1;
    expect(await create(one, 1)).toMatchObject([{ part: 'map:0-1', attempt: 1, items: 1, mayEndJob: true }]);
    const withGather = { ...one, functions: { gather: true } };
    expect((await create(withGather, 1)).at(-1)).not.toHaveProperty('mayEndJob');
  });

  it('leaves the job to the leader if this node is busy, or if the job depends on other nodes', async () => {
    free = 0;
    expect(await create(one, 1)).toBe('by the leader');
    free = 2;
    expect(await create({}, 10)).toBe('by the leader');
    expect(await create({ ...one, options: { placement: { gpu: [] } } }, 1)).toBe('by the leader');
    expect(assigned).toEqual([]);
  });

  it('leaves the job to the leader if this node probably needs remote execution', async () => {
    free = 1;
    const workspace = { id: 'a'.repeat(64), mayRunRemotely: true };
    expect(await create({ ...one, contact: node, workspace }, 1)).toBe('by the leader');
    expect(await create({ ...one, contact: node, workspace: { ...workspace, ownNodes: [node] } }, 1)).toHaveLength(1);
  });

  it('uses each free slot for one job only', async () => {
    free = 1;
    await Promise.all([create(one, 1), create(one, 1)]);
    expect(assigned).toHaveLength(1);
  });
});
