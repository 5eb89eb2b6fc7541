// @tier ci
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type JobId, type PartId, parseNodeId } from '@das/kernel';
import { Scenario, createJobSpec, encodeText, none } from '@das/store-core/testing/contract';
import { ReplicatedPostgres, queryOnce, until } from '@das/testing';
import { needs } from '@das/testing/run';
import { HealthRepository } from '../health/health.repository.js';
import { type TestStore, openTestStore, testStore } from '../testing/test-store.js';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const node = parseNodeId('node-2');
const unavailable = { code: 'STORE_UNAVAILABLE' };

needs('postgres');
let postgres: ReplicatedPostgres;
let store: TestStore;
let s: Scenario;
beforeAll(async () => {
  postgres = await ReplicatedPostgres.start();
  store = await testStore(postgres.url);
  s = new Scenario(store, store);
  await s.lead();
});
afterAll(async () => {
  await store?.close();
  await postgres?.stop();
});

it('the store reports the standby', async () => {
  expect((await store.get(HealthRepository).readReplicationFacts()).standbys).toMatchObject([{ name: 'standby' }]);
});

describe('while the synchronous standby is unavailable', () => {
  const createUploadSpec = () => createJobSpec({ input: { kind: 'blocks' } });
  const plain = createJobSpec();
  const keyed = createJobSpec();
  const upload = createUploadSpec();
  const abandoned = createUploadSpec();
  const codeText = 'def map(item): return item\n';
  const key = { owner: 'anna', key: 'k', digest: sha256('body') };
  const block = { no: 0, from: 0, to: 1, digest: sha256('1\n') };
  const lock = { name: 'stock', holder: { kind: 'client', token: 'anna' }, ttlMs: 60_000 } as const;
  const object = { key: 'o-1', sha256: sha256('ab'), bytes: 2 };
  let job: JobId;
  let part: PartId;

  beforeAll(async () => {
    [job, part] = await s.start();
    for (const spec of [upload, abandoned]) await s.create(spec);
    await store.putObjectPage({ key: object.key, page: 0, confirmed: 0 }, encodeText('ab'));
    await postgres.standby.stop();
  });
  afterAll(() => postgres.standby.restart());

  /** Interrupts every commit that waits for the standby, until the request has ended. Resolves with its reply or its error. */
  async function interrupt(request: Promise<unknown>, how: 'cancel' | 'terminate'): Promise<unknown> {
    let ended = false;
    const outcome = request.catch((error: unknown) => error).finally(() => (ended = true));
    while (!ended) await postgres.interruptCommits(how);
    return outcome;
  }

  it.each<[string, () => Promise<unknown>]>([
    ['a job', () => store.createJob({ spec: plain, codeText }, none)],
    ['a job with a key', () => store.createJob({ spec: { ...keyed, job: createJobSpec().job }, codeText, key }, none)],
    ['a block', () => store.appendBlock({ job: upload.job, generation: 1, block }, encodeText('1\n'))],
    ['the end of an upload', () => store.sealJob({ job: upload.job, generation: 1, items: 1 })],
    ['an abandoned upload', () => store.abandonJob({ job: abandoned.job, reason: 'test' })],
    ['a plan', () => s.assign(plain.job, [0, 10])],
    ['a commit', () => s.commit(job, part)],
    ['the results of a commit', () => s.readOutput(job)],
    ['a cursor after a commit', () => s.readOutput(job, { after: { commit: 1, from: -1, seq: 0 } })],
    ['the end of a job', () => s.advance(job, 'succeeded')],
    ['a cancellation', () => store.cancelJob({ job: plain.job, reason: 'test' })],
    ['a lock', () => store.acquireLock(lock)],
    ['an object', () => store.sealObject(object)],
    ['that an object exists', () => store.findObjects({ objects: [object.sha256] })],
    ['a term', () => store.claimTerm({ node, above: s.term })],
  ])('the store does not confirm %s, also if the request is repeated', async (_, send) => {
    expect(await interrupt(send(), 'terminate')).toMatchObject(unavailable);
    expect(await interrupt(send(), 'terminate')).toMatchObject(unavailable);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['a statement', () => s.create()],
    ['a transaction', () => store.acquireLock({ ...lock, name: 'other' })],
  ])('the store does not confirm %s whose wait for the standby was cancelled', async (_, send) => {
    expect(await interrupt(send(), 'cancel')).toMatchObject(unavailable);
  });

  it('the store reports that no standby is connected, although waiting commits occupy all its connections', async () => {
    const acquire = (_: unknown, at: number) => store.acquireLock({ ...lock, name: `busy-${at}` });
    const waiting = Promise.allSettled(Array.from({ length: 8 }, acquire));
    // Some of the commits wait for a lock of another one.
    const text = `select from pg_stat_activity where wait_event = 'SyncRep' or wait_event_type = 'Lock'`;
    await until(async () => (await queryOnce(postgres.primary.adminUrl, text)).length >= 4);
    expect(await store.get(HealthRepository).readReplicationFacts()).toEqual({
      primary: '127.0.0.1',
      synchronousNames: '*',
      standbys: [],
    });
    await interrupt(waiting, 'terminate');
  });

  it('the store still replies to reads', async () => {
    expect((await store.getJob({ job })).job?.spec.job).toBe(job);
  });
});

describe('after the standby was promoted', () => {
  /** Forwards connections to the primary. After `cut`, it drops all data and closes nothing, like a machine without power. */
  async function startLink() {
    const sockets: Socket[] = [];
    let target = postgres.primary.port;
    let cutPort: number | undefined;
    const server = createServer((near) => {
      const port = target;
      const far = connect(port, '127.0.0.1');
      for (const [from, to] of [[near, far] as const, [far, near] as const])
        sockets.push(from.on('data', (data) => port === cutPort || to.write(data)).on('error', () => undefined));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    return {
      url: postgres.url.replace(`:${postgres.primary.port},`, `:${port},`),
      /** Has only the address of the link, like a service of Kubernetes. After `redirect`, new connections go to the standby. */
      serviceUrl: `${postgres.primary.url.replace(`:${postgres.primary.port}/`, `:${port}/`)}?target_session_attrs=primary`,
      cut: () => {
        cutPort = postgres.primary.port;
      },
      redirect: () => {
        target = postgres.standby.port;
      },
      [Symbol.dispose]: () => {
        for (const socket of sockets) socket.destroy();
        server.close();
      },
    };
  }

  it('stores with both addresses or with one abort their statements to a silent primary, and continue with the new one', async () => {
    using link = await startLink();
    using service = await startLink();
    const stores = [await testStore(link.url), await testStore(service.serviceUrl)];
    try {
      const jobs = [await s.create(), await s.create()];
      link.cut();
      service.cut();
      const hanging = stores.map((each, index) => each.getJob({ job: jobs[index]! }).catch((error: unknown) => error));
      await postgres.promote();
      service.redirect();
      for (const [index, cutOff] of stores.entries()) {
        expect(await hanging[index]).toMatchObject({ ...unavailable, message: expect.not.stringContaining('timeout') });
        expect(await cutOff.cancelJob({ job: jobs[index]!, reason: 'test' })).toMatchObject({ outcome: 'cancelled' });
      }
    } finally {
      for (const each of stores) await each.close();
    }
  });

  it('a store finds a primary that its file has not named at the start', async () => {
    const fresh = await testStore(postgres.url);
    const known = await new Scenario(fresh, fresh).create().finally(() => fresh.close());
    const folder = await mkdtemp(join(tmpdir(), 'das-url-'));
    const file = join(folder, 'url');
    await writeFile(file, postgres.url.replace(`:${postgres.standby.port}/`, `:${postgres.primary.port}/`));
    const following = await openTestStore({ DAS_DATABASE_URL_FILE: file });
    const isOnNewPrimary = async (): Promise<boolean> => {
      const { job } = await following.getJob({ job: known }).catch(() => ({ job: undefined }));
      return job !== undefined;
    };
    try {
      expect(await isOnNewPrimary()).toBe(false);
      await writeFile(file, postgres.url);
      await until(isOnNewPrimary);
    } finally {
      await following.close();
      await rm(folder, { recursive: true });
    }
  });

  it('a new store ignores the old primary, although it still runs and is the first server of the URL', async () => {
    const fresh = await testStore(postgres.url);
    try {
      const job = await new Scenario(fresh, fresh).create();
      expect(await queryOnce(postgres.standby.url, `select from jobs where id = '${job}'`)).toHaveLength(1);
    } finally {
      await fresh.close();
    }
  });
});
