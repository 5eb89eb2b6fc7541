import {
  type JobRecord,
  advanceJob,
  appendBlock,
  cancelJob,
  claimTerm,
  commitPart,
  createJob,
  getJob,
  jobEnded,
  jobChanged,
  readOutput,
  restartSplit,
  savePlan,
  defineHealth,
} from '@das/contracts';
import { Scenario, encodeText, createLines, createJobSpec, decodeText } from '@das/store-core/testing/contract';
import { type JobId, parseNodeId } from '@das/kernel';
import { StoreEventLog, type NatsMessageBus, TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, StartError, SystemClock, createId, startService } from '@das/platform';
import { type TestPostgres, natsServer, startTestPostgres } from '@das/testing';
import { needs } from '@das/testing/run';
import { createHash } from 'node:crypto';
import { service } from './service.js';

const clock = new SystemClock();
const codeText = 'def map(item): return item\n';
const quiet = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

describe('the results-store as a service', () => {
  needs('postgres');
  const nats = natsServer();
  let postgres: TestPostgres;
  let bus: TypedServiceBus;
  let connection: NatsMessageBus;
  let events: StoreEventLog;
  const closing: (() => Promise<unknown>)[] = [];
  const running: RunningService[] = [];
  const notified: JobId[] = [];
  const created: JobRecord[] = [];
  const ended: { job: JobId; state: string; belowGeneration?: number | undefined }[] = [];
  const listeners: (() => void)[] = [];
  /** Resolves when the condition is true. Checks the condition again after each announcement. */
  const until = async (holds: () => boolean) => {
    while (!holds()) await new Promise<void>((resolve) => listeners.push(resolve));
  };
  const notifyListeners = () => {
    for (const look of listeners.splice(0)) look();
  };

  const env = (node: string, url: string) => ({
    DAS_NODE: node,
    DAS_NATS_URL: nats().url,
    DAS_NATS_TOKEN: nats().token,
    DAS_DATABASE_URL: url,
    DAS_DATABASE_POOL: '4',
  });

  beforeAll(async () => {
    postgres = await startTestPostgres();
    const { url } = await postgres.freshDatabase();
    // Both instances start at the same time with an empty database. Only one of them creates the tables.
    running.push(
      ...(await Promise.all(['node-1', 'node-2'].map((node) => startService(service, env(node, url), { log: quiet })))),
    );
    connection = await connectNats({ url: nats().url, token: nats().token, name: 'test' });
    bus = new TypedServiceBus(connection, { node: parseNodeId('node-9'), service: 'job-splitter' }, clock, createId);
    events = new StoreEventLog(bus, clock, createId);
    closing.push(
      () => bus.close(),
      () => events.close(),
      () => connection.close(),
    );
    await bus.subscribe(jobChanged, (wake) => {
      notified.push(wake.job);
      if (wake.created) created.push(wake.created);
      notifyListeners();
    });
    await bus.subscribe(jobEnded, (body) => (ended.push(body), notifyListeners()));
  });
  afterAll(async () => {
    for (const close of closing) await close();
    for (const one of running) await one.close();
    await postgres?.close();
  });

  const readStates = async (job: JobId) =>
    (await events.read(job, { after: 0, limit: 100 })).map(({ event }) =>
      event.event === 'state' ? event.state : event.event,
    );
  const create = async (spec = createJobSpec()) => (await bus.request(createJob, { spec, codeText })).body.job.spec.job;
  let term = 0;
  const act = () => ({ term, leader: parseNodeId('node-9'), writeSeq: 0 });
  /** This scenario only creates requests. The test sends them over NATS. */
  const shape = new Scenario({} as never, {} as never);

  it('processes a job from its creation to its result over NATS, and announces each change', async () => {
    const job = await create();
    await until(() => notified.includes(job));
    expect(created.find(({ spec }) => spec.job === job)).toEqual((await bus.request(getJob, { job })).body.job);
    term = (await bus.request(claimTerm, { node: parseNodeId('node-9'), above: term })).body.term;
    const part = 'map:0-10' as ReturnType<typeof shape.commitRequest>[0]['attempt']['part'];
    const attempt = { job, generation: 1, part, attempt: 1 };
    const saved = await bus.request(savePlan, {
      leaderRef: act(),
      parts: [{ job, generation: 1, part, kind: 'map', from: 0, to: 10, tries: 0 }],
      cuts: [{ job, generation: 1, cut: 10 }],
      attempts: [{ ...attempt, node: parseNodeId('node-9') }],
      ended: [],
    });
    expect(saved.body).toEqual({ outcome: 'saved', term, stale: [] });
    const [request, raw] = shape.commitRequest(job, part, { node: parseNodeId('node-9') });
    expect((await bus.request(commitPart, request, { raw })).body.outcome).toBe('committed');
    const { body, raw: output } = await bus.request(readOutput, { job, kind: 'map', bucket: 0, skipFailed: false });
    expect(body.rows.length).toBe(1);
    expect(decodeText(output)).toEqual(createLines(0, 10));
    const done = await bus.request(advanceJob, { leaderRef: act(), job, generation: 1, to: 'succeeded', parts: [] });
    expect(done.body.outcome).toBe('advanced');
    await until(() => ended.some((end) => end.job === job && end.state === 'succeeded'));
    const followed: string[] = [];
    const all = new Promise<void>((resolve) => {
      void events.follow(job, { after: 0, kinds: ['state'] }, ({ event }) => {
        if (event.event === 'state' && followed.push(event.state) === 2) resolve();
      });
    });
    await all;
    expect(followed).toEqual(['running', 'succeeded']);
    expect(await readStates(job)).toEqual(['running', 'succeeded']);
  });

  it('describes a rejected request in a Fault', async () => {
    const spec = createJobSpec();
    const wrong = bus.request(createJob, { spec, codeText: 'other' });
    await expect(wrong).rejects.toMatchObject({ code: 'REQUEST_INVALID', details: { field: 'spec.code' } });
    const [request, raw] = shape.commitRequest(spec.job, 'map:0-1' as never);
    await expect(bus.request(commitPart, request, { raw })).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
    const job = await create();
    const bad = bus.request(advanceJob, { leaderRef: act(), job, generation: 1, to: 'splitting', parts: [] });
    await expect(bad).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
  });

  it('notifies the leader about blocks of split, and stops the attempts of an earlier generation', async () => {
    const job = await create(createJobSpec({ input: { kind: 'split' }, functions: { split: true } }));
    const part = 'split:0-1' as never;
    const attempt = { job, generation: 1, part, attempt: 1 };
    const parts = [{ job, generation: 1, part, kind: 'split' as const, from: 0, to: 1, tries: 0 }];
    await bus.request(savePlan, {
      leaderRef: act(),
      parts,
      cuts: [],
      attempts: [{ ...attempt, node: parseNodeId('node-9') }],
      ended: [],
    });
    const before = notified.filter((id) => id === job).length;
    const lines = createLines(0, 3);
    const digest = createHash('sha256').update(lines).digest('hex');
    const block = { no: 0, from: 0, to: 3, digest };
    await bus.request(appendBlock, { job, generation: 1, block, attempt }, { raw: encodeText(lines) });
    await until(() => notified.filter((id) => id === job).length > before);
    await bus.request(restartSplit, { attempt, reason: 'other items' });
    await until(() => ended.some((end) => end.job === job && end.belowGeneration === 2));
    expect((await bus.request(getJob, { job })).body.job).toMatchObject({ generation: 2, state: 'splitting' });
    expect((await bus.request(cancelJob, { job, reason: 'enough' })).body.outcome).toBe('cancelled');
    await until(() => ended.some((end) => end.job === job && end.state === 'cancelled'));
  });

  it('reports an outage of the database, and continues afterwards', async () => {
    const health = () => bus.request(defineHealth('results-store'), {}, { node: parseNodeId('node-1') });
    expect((await health()).body).toMatchObject({ ready: true, reasons: [] });
    await postgres.server.stop();
    await expect(create()).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
    expect((await health()).body).toMatchObject({ ready: false, reasons: [expect.stringContaining('database')] });
    await postgres.server.restart();
    const job = await create();
    expect((await bus.request(getJob, { job })).body.job?.state).toBe('running');
    expect((await health()).body.ready).toBe(true);
  });

  it('reports a failed connection when it starts, without the password', async () => {
    const start = (url: string, more = {}) => startService(service, { ...env('node-3', url), ...more }, { log: quiet });
    // No server listens on this port.
    const away = start('postgres://das:sesame@127.0.0.1:1/das', { DAS_CONNECT_TIMEOUT_MS: '100' });
    await expect(away).rejects.toThrow(StartError);
    await expect(away).rejects.toThrow(/^cannot connect to Postgres at 127\.0\.0\.1:1\/das: (?!.*sesame)/);
    const wrong = new URL(postgres.server.url);
    wrong.password = 'sesame';
    await expect(start(wrong.href)).rejects.toThrow(/password authentication failed(?!.*sesame)/);
    await expect(start('mysql://x')).rejects.toThrow(/DAS_DATABASE_URL: expected postgres:\/\//);
  });

  it('handles every operation of the store', async () => {
    const contracts = await import('@das/contracts');
    const operations = Object.values(contracts).filter(
      (value): value is typeof getJob =>
        typeof value === 'object' && 'kind' in value && value.kind === 'operation' && value.name.startsWith('store.'),
    );
    expect(operations.length).toBeGreaterThan(20);
    for (const { name, subject } of operations) {
      // The request may succeed or be rejected. Only a subject without a handler returns SERVICE_UNAVAILABLE.
      const request = connection.request(
        { subject: `${subject}.me`, envelope: {}, payload: encodeText('{}') },
        { timeoutMs: 60_000 },
      );
      await expect(request.then(() => name)).resolves.toBe(name);
    }
  });
});
