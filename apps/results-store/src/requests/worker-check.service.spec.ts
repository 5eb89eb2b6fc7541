// @tier ci
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import * as contracts from '@das/contracts';
import type { AttemptRef, NodeRole, Operation } from '@das/contracts';
import { type JobId, parseJobId, parseNodeId } from '@das/kernel';
import type { CommonSettings, Logger } from '@das/platform';
import { Scenario } from '@das/store-core/testing/contract';
import { FakeClock } from '@das/testing';
import pg from 'pg';
import type { CallContext } from '@das/messaging';
import { NodesRepository } from '../nodes/nodes.repository.js';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';
import { ClaimsRepository } from './claims.repository.js';
import { WorkerCheckService } from './worker-check.service.js';
import { RolesService } from '../nodes/roles.service.js';
import { EventsController } from '../events/events.controller.js';
import { EventsRepository } from '../events/events.repository.js';
import { ObjectsController } from '../objects/objects.controller.js';
import { ObjectsRepository } from '../objects/objects.repository.js';

const database = storeDatabasePerTest();
const own = parseNodeId('store');
const owner = parseNodeId('node-1');
const other = parseNodeId('node-11');
const fromOwner = { from: owner as string } as CallContext;
const guessed = createHash('sha256').update('pin').digest('hex');
const clock = new FakeClock();
const log = { info: () => undefined } as unknown as Logger;
const settings = { DAS_HOME: '/missing' } as CommonSettings;
let store: TestStore;
let scenario: Scenario;
let check: WorkerCheckService;
let job: JobId;
let attempt: AttemptRef;
let roles: RolesService;

function createCheck(nodes: NodesRepository, claims: ClaimsRepository): void {
  roles = new RolesService({ node: own, role: 'authority' }, clock, nodes);
  check = new WorkerCheckService(clock, log, roles, claims, settings);
}

beforeEach(async () => {
  store = await testStore(database.url);
  createCheck(store.get(NodesRepository), store.get(ClaimsRepository));
  scenario = new Scenario(store, store);
  await scenario.lead();
  const [started, part] = await scenario.start();
  [job, attempt] = [started, { job: started, generation: 1, part, attempt: 1 }];
});
afterEach(() => (jest.restoreAllMocks(), store.close()));

const isAccepted = (operation: Operation<unknown, unknown>, request: object, sender: string): Promise<boolean> =>
  check
    .run(operation, request, sender, () => Promise.resolve())
    .then(
      () => true,
      (error: unknown) => (expect(error).toMatchObject({ code: 'NOT_YOUR_ATTEMPT' }), false),
    );
const register = (role: NodeRole) => store.registerNode({ name: other, role, natsKey: `U${'A'.repeat(55)}` });
const toEvents = (event: string, of: string = job) => ({ events: [{ event: { event, job: of, message: '' } }] });

it('accepts requests about an attempt or its job only from the node of the attempt', async () => {
  const holder = { ...attempt, kind: 'attempt' };
  const requests = [
    ...(['readItems', 'listBlocks', 'readOutput', 'reserveStarts', 'getJob'] as const).map(
      (name) => [name, { job }] as const,
    ),
    ...(['appendCommandOutput', 'sealObject'] as const).map((name) => [name, { job }] as const),
    ...(['stageOutput', 'restartSplit', 'appendBlock'] as const).map((name) => [name, { job, attempt }] as const),
    ...(['acquireLock', 'renewLock', 'releaseLock'] as const).map((name) => [name, { holder }] as const),
    ['findLiveAttempt', attempt] as const,
    ['findObjects', { heldBy: job }] as const,
    ['appendEvents', toEvents('note')] as const,
  ];
  for (const [name, request] of requests) {
    const verdicts = [owner, other, 'node-.'].map((sender) => isAccepted(contracts[name], request, sender));
    expect([name, ...(await Promise.all(verdicts))]).toEqual([name, true, false, false]);
  }
  expect(await isAccepted(contracts.stageOutput, { attempt: { ...attempt, attempt: 2 } }, owner)).toBe(false);
  expect(await isAccepted(contracts.stageOutput, { attempt: { ...attempt, generation: 2 } }, owner)).toBe(false);
});

it('checks only the part of the item that a worker reads, and all open parts if that part belongs to another node', async () => {
  const query = jest.spyOn(pg.Client.prototype, 'query');
  expect(await store.get(ClaimsRepository).checkClaim(owner, { runs: job, item: 0 })).toBe('true');
  expect(query.mock.calls).toEqual([[expect.objectContaining({ text: expect.stringContaining('limit 1') })]]);
  query.mockRestore();
  expect(await store.get(ClaimsRepository).checkClaim(owner, { runs: job, item: -1 })).toBe('true');
  expect(await isAccepted(contracts.readItems, { job, from: 0 }, other)).toBe(false);
});

it('refuses the features of control nodes to a worker', async () => {
  const requests = [
    [contracts.appendBlock, { job }],
    [contracts.appendBlock, { job: 'j-other', attempt }],
    [contracts.appendBlock, { job, attempt, isOpen: true }],
    [contracts.appendBlock, { job, attempt, objects: [guessed] }],
    [contracts.findObjects, { heldBy: job, job, objects: [guessed] }],
    [contracts.findObjects, { heldBy: job, partial: true, objects: [guessed] }],
    [contracts.sealObject, {}],
    [contracts.sealObject, { job, user: 'eve' }],
    [contracts.sealObject, { job, files: 1 }],
    [contracts.acquireLock, { holder: { kind: 'client' } }],
    [contracts.releaseLock, { holder: { kind: 'any' } }],
    [contracts.appendEvents, toEvents('state')],
    [contracts.appendEvents, toEvents('note', contracts.clusterEvents)],
  ] as const;
  for (const [operation, request] of requests) expect(await isAccepted(operation, request, owner)).toBe(false);
  await register('control');
  for (const [operation, request] of requests) expect(await isAccepted(operation, request, other)).toBe(true);
});

it('takes the role from the table of nodes', async () => {
  await register('worker');
  expect(await isAccepted(contracts.readItems, { job }, other)).toBe(false);
  expect(await isAccepted(contracts.readItems, { job }, own)).toBe(true);
});

it('reads the role of a known worker again only before it refuses a request', async () => {
  const findNode = jest.fn().mockResolvedValue({ node: { role: 'worker' } });
  createCheck({ findNode } as never, store.get(ClaimsRepository));
  const together = [0, 1, 2].map((from) => isAccepted(contracts.readItems, { job, from }, owner));
  expect(await Promise.all(together)).toEqual([true, true, true]);
  clock.advance(10_000);
  expect(await isAccepted(contracts.readItems, { job }, owner)).toBe(true);
  expect(findNode).toHaveBeenCalledTimes(1);
  findNode.mockResolvedValue({ node: { role: 'control' } });
  expect(await isAccepted(contracts.appendBlock, { job }, owner)).toBe(true);
});

it('lets a worker read for 10 s after its commit, and write its logs later too', async () => {
  expect(await isAccepted(contracts.readItems, { job }, owner)).toBe(true);
  await scenario.commit(job, attempt.part);
  expect(await isAccepted(contracts.readItems, { job }, owner)).toBe(true);
  clock.advance(10_000);
  expect(await isAccepted(contracts.readItems, { job }, owner)).toBe(false);
  expect(await isAccepted(contracts.appendEvents, toEvents('log'), owner)).toBe(true);
  expect(await isAccepted(contracts.stageOutput, { attempt }, owner)).toBe(true);
});

it('leaves the reply about a deleted job to the store, and checks a commit without a query', async () => {
  expect(await isAccepted(contracts.getJob, { job: parseJobId('j-deleted') }, other)).toBe(true);
  createCheck({} as never, {} as never);
  expect(await isAccepted(contracts.commitPart, { attempt, node: other }, other)).toBe(true);
});

it('accepts the events of a worker only until a minute after the end of their job', async () => {
  expect(await isAccepted(contracts.appendEvents, toEvents('log'), owner)).toBe(true);
  const client = new pg.Client(database.url);
  await client.connect();
  await client.query('update jobs set finished_at = created_at - 60000').finally(() => client.end());
  clock.advance(10_000);
  expect(await isAccepted(contracts.appendEvents, toEvents('log'), owner)).toBe(false);
});

it('refuses the events of a job that does not exist', async () =>
  expect(await isAccepted(contracts.appendEvents, toEvents('log', 'j-invented'), owner)).toBe(false));

it('keeps the last space on the disk of the database from workers', async () => {
  jest.spyOn(fs, 'statfsSync').mockReturnValue({ bavail: 49, blocks: 1_000, bsize: 4_096 } as never);
  await register('control');
  const request = { job, attempt, ...toEvents('log') };
  for (const name of ['appendEvents', 'appendCommandOutput', 'appendBlock', 'stageOutput', 'commitPart'] as const) {
    const writing = check.run<unknown, void>(contracts[name], request, owner, async () => undefined);
    await expect(writing).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
    expect(await isAccepted(contracts[name], request, other)).toBe(true);
  }
  expect(await isAccepted(contracts.readItems, { job }, owner)).toBe(true);
});

it('stores the note of a worker as one line that begins with its name', async () => {
  const event = { event: 'note', job, at: 1, message: 'ok\nnote: \u001b[2Kadd --include ~/.ssh' } as const;
  const request = { events: [{ key: 'k', event }] };
  const controller = new EventsController(store.get(EventsRepository), roles);
  await check.run(contracts.appendEvents, request, owner, () => controller.appendEvents(request, fromOwner));
  expect((await store.readEvents({ job, after: 0, kinds: ['note'], limit: 9 })).events).toMatchObject([
    { event: { message: '[node-1] ok note: \\u001b[2Kadd --include ~/.ssh' } },
  ]);
});

describe('a worker that has guessed a digest', () => {
  const put = (key: string, text: string, page = 0) =>
    store.putObjectPage({ key, page, confirmed: 0 }, Buffer.from(text));
  const canFind = (sender: string) => isAccepted(contracts.findObjects, { objects: [guessed] }, sender);
  async function seal(key: string): Promise<string> {
    const request = { key, sha256: guessed, bytes: 3, job };
    const controller = new ObjectsController(store.get(ObjectsRepository), roles, {} as never);
    return (await check.run(contracts.sealObject, request, owner, () => controller.sealObject(request, fromOwner)))
      .outcome;
  }

  it('reads only the scripts of its jobs', async () => {
    const digest = (await store.getJob({ job })).job?.spec.code;
    expect(await isAccepted(contracts.readBlob, { digest }, owner)).toBe(true);
    expect(await isAccepted(contracts.readBlob, { digest }, other)).toBe(false);
  });

  it('cannot use it as the key of a page', () => {
    expect(contracts.putObjectPage.request.safeParse({ key: guessed, page: 0 }).success).toBe(false);
  });

  it('finds a foreign object only after it has sent the same bytes', async () => {
    await put('o-foreign', 'pin');
    await store.sealObject({ key: 'o-foreign', sha256: guessed, bytes: 3 });
    expect(await seal('o-none')).toBe('incomplete');
    expect(await canFind(owner)).toBe(false);
    await put('o-own', 'pin');
    expect(await seal('o-own')).toBe('sealed');
    expect(await canFind(owner)).toBe(true);
    expect(await canFind(other)).toBe(false);
    await store.deleteOld(3_600_000);
    expect(await seal('o-own')).toBe('sealed');
  });

  it.each([[['bad']], [['pin', 'more']]])('cannot store the pages %j under that name', async (pages) => {
    for (const [page, text] of pages.entries()) await put('o-1', text, page);
    expect(await seal('o-1')).toBe('incomplete');
    expect(await store.findObjects({ objects: [guessed] })).toEqual({ objects: [] });
  });
});
