import { once } from 'node:events';
import { Agent, type IncomingMessage, type Server, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { Controller, Inject, Injectable, Module, Param, Sse } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { from, map } from 'rxjs';
import request from 'supertest';
import { type EndedJobView, Fail, isRepeat } from '../index.js';
import { DasHealthIndicator, DasModule, InjectJobs, type Jobs, OnJobEnded } from '../nest.js';

const gate = Promise.withResolvers<void>();
const calls: number[] = [];

@Injectable()
class Rows {
  save(row: { id: number }): Date {
    if (row.id < 0) throw new Fail('negative');
    return new Date(row.id);
  }

  charge(fails: 'never' | 'at first'): boolean {
    if (fails === 'at first' && !isRepeat()) throw new Error('declined');
    return isRepeat();
  }

  saveAll(rows: { id: number }[]): (number | Error)[] {
    calls.push(rows.length);
    if (rows.some(({ id }) => id === 3)) throw new Error('bad row');
    return rows.map(({ id }) => (id === 5 ? new Fail('refused') : id));
  }

  hold(_item: number): Promise<void> {
    return gate.promise;
  }

  merge(one: number, other: number): number {
    return one + other;
  }
}

@Module({ providers: [Rows] })
class RowsModule {}

@Controller()
class ImportsController {
  onEnded = (_job: EndedJobView): void => undefined;

  constructor(
    @InjectJobs(Rows) readonly jobs: Jobs<Rows>,
    @Inject(DasHealthIndicator) readonly health: DasHealthIndicator,
  ) {}

  @Sse(':id')
  async follow(@Param('id') id: string) {
    const job = await this.jobs.get('save', id);
    return from(job.progress()).pipe(map((data) => ({ data })));
  }

  @Sse(':id/held')
  async followHeld(@Param('id') id: string) {
    const job = await this.jobs.get('hold', id);
    return from(job.progress()).pipe(map((data) => ({ data })));
  }

  @OnJobEnded({ group: 'summaries', name: 'Rows.save' })
  summarize(job: EndedJobView): void {
    this.onEnded(job);
  }
}

async function start(sandbox = true, network = false) {
  const pool = DasModule.registerPool({ file: __filename, module: RowsModule, providers: [Rows], sandbox, network });
  const imports = [DasModule.forRoot({ local: true }), pool];
  const module = await Test.createTestingModule({ imports, controllers: [ImportsController] }).compile();
  const app = await module.createNestApplication({ logger: false }).init();
  return { app, controller: app.get(ImportsController) };
}

describe('the jobs of a provider without a cluster', () => {
  it('are not created if their cursor fails, so that its key stays free', async () => {
    const { app, controller } = await start();
    async function* readRows(): AsyncGenerator<{ id: number }, void> {
      yield { id: 1 };
      throw new Error('the cursor is closed');
    }
    const options = { idempotencyKey: 'upload-1' };
    await expect(controller.jobs.submit('save', readRows(), options)).rejects.toThrow('the cursor is closed');
    const job = await controller.jobs.submit('save', [{ id: 1 }, { id: 2 }], options);
    expect(await job.wait()).toMatchObject({ id: 'j-local00001', items: { total: 2 } });
    await app.close();
  });

  it('have a health indicator, which each module can inject', async () => {
    const { app, controller } = await start();
    expect(await controller.health.checkReadiness('das')).toEqual({ das: { status: 'up' } });
    await app.close();
  });

  it('reach the handler of their name, and their retry names them', async () => {
    const { app, controller } = await start();
    const awaitEnd = () => new Promise<EndedJobView>((resolve) => (controller.onEnded = resolve));
    const first = awaitEnd();
    await controller.jobs.submit('save', [{ id: 1 }], { name: 'other' });
    const job = await controller.jobs.submit('save', [{ id: 1 }, { id: -1 }], { metadata: { user: 7 } });
    expect(await first).toMatchObject({ id: job.id, state: 'failed', items: { failed: 1 }, metadata: { user: 7 } });
    const second = awaitEnd();
    await job.retry();
    expect(await second).toMatchObject({ retryOf: job.id, metadata: { user: 7 } });
    await app.close();
  });

  it('send their progress as server-sent events, and an unknown job gets 404', async () => {
    const { app, controller } = await start();
    const job = await controller.jobs.submit('save', [{ id: 1 }]);
    const reply = await request(app.getHttpServer()).get(`/${job.id}`).expect(200);
    expect(reply.text).toContain('data: {"state":"succeeded","done":1,"failed":0,"total":1}');
    await request(app.getHttpServer()).get('/j-aaaaaaaaaa').expect(404);
    await app.close();
  });

  it('end the streams of their progress at a shutdown, and continue', async () => {
    const { app, controller } = await start();
    const server = (await app.listen(0, '127.0.0.1')) as Server;
    server.keepAliveTimeout = 3_600_000;
    const job = await controller.jobs.submit('hold', [1]);
    // Unlike `fetch`, this client keeps its connection for as long as the server does.
    const agent = new Agent({ keepAlive: true });
    const url = `${await app.getUrl()}/${job.id}/held`;
    const [response] = (await once(get(url, { agent }), 'response')) as [IncomingMessage];
    const events = text(response);
    const serverClosed = once(server, 'close');
    const closed = app.close();
    expect(await events).toMatch(/"state":"\w+".*event: error.*shutting down/s);
    await serverClosed;
    gate.resolve();
    await closed;
  });

  it('tell an item that it is a repeat, and count it if it can have effects', async () => {
    const { app, controller } = await start(true, true);
    const job = await controller.jobs.submit('charge', ['at first', 'never'], { retries: 1 });
    expect((await job.wait()).repeated).toEqual({ items: 1, byCause: { retry: 1 }, isUpperBound: false });
    const failed = await controller.jobs.submit('charge', ['at first', 'never'], { retries: 0 });
    await expect(failed.wait()).rejects.toThrow('declined');
    const answers: boolean[] = [];
    for await (const answer of (await failed.retry()).results()) answers.push(answer);
    expect(answers).toEqual([true, false]);
    await app.close();
    const confined = await start();
    expect((await (await confined.controller.jobs.submit('charge', ['at first'])).wait()).repeated).toBeUndefined();
    await confined.app.close();
  });

  it('are retried once, however often a user asks', async () => {
    const { app, controller } = await start();
    const failed = await controller.jobs.submit('charge', ['at first'], { retries: 0 });
    await failed.wait().catch(() => undefined);
    const [first, second] = await Promise.all([failed.retry(), failed.retry()]);
    await first.wait();
    for (const { id } of [second, await failed.retry()]) expect(id).toBe(first.id);
    await app.close();
  });

  it('keep their start time in a retry, and the key of each tenant, which refuses a job after a cancellation', async () => {
    const { app, controller } = await start();
    const remind = (tenant: string) =>
      controller.jobs.submit('save', [{ id: 1 }], { tenant, idempotencyKey: 'reminder', delayMs: 3_600_000 });
    const one = await remind('a');
    const other = await remind('b');
    await one.cancel();
    await expect(remind('a')).rejects.toMatchObject({ problem: { code: 'IDEMPOTENCY_KEY_CANCELLED' } });
    expect((await remind('b')).id).toBe(other.id);
    expect((await (await one.retry()).status()).startAt).toBe((await one.status()).startAt);
    await app.close();
  });

  it('have the types of the method', async () => {
    const { app, controller } = await start();
    const job = await controller.jobs.submit('save', [{ id: 5 }]);
    const dates: Date[] = [];
    for await (const date of job.results()) dates.push(date);
    expect(dates).toEqual([new Date(5)]);
    // @ts-expect-error -- The row lacks its ID.
    await controller.jobs.submit('save', [{}]);
    // @ts-expect-error -- An item is only one argument.
    await controller.jobs.submit('merge', [1]);
    await app.close();
  });

  it('need a sandbox, as in a cluster', async () => {
    const { app, controller } = await start(false);
    await expect(controller.jobs.submit('save', [])).rejects.toThrow('sandbox: true');
    await app.close();
  });
});

describe('batches without a cluster', () => {
  const rows = Array.from({ length: 7 }, (_, id) => ({ id }));

  it.each([
    [undefined, [0, 1, 'bad row', 'bad row', 4, 'refused', 6], [2, 2, 2, 1]],
    [1, [0, 1, 2, 'bad row', 4, 'refused', 6], [2, 2, 1, 1, 2, 1]],
    [2, [0, 1, 2, 'bad row', 4, 'refused', 6], [2, 2, 2, 1, 1, 2, 1]],
  ])('with the retries %s, have the outcomes %j', async (retries, expected, sizes) => {
    const { app, controller } = await start();
    calls.length = 0;
    const job = await controller.jobs.submit('saveAll', rows, { batchSize: 2, retries, tolerate: 3 });
    const outcomes = await Array.fromAsync(job.settled(), (one) =>
      one.status === 'fulfilled' ? (one.value satisfies number) : /bad row|refused/.exec(one.reason.message)?.[0],
    );
    expect(outcomes).toEqual(expected);
    expect(calls).toEqual(sizes);
    await app.close();
  });

  it('need a valid size, and a method that takes an array', async () => {
    const { app, controller } = await start();
    // @ts-expect-error -- The method takes one row.
    await expect(controller.jobs.submit('save', rows, { batchSize: 0 })).rejects.toThrow('from 1 to 2048, but it is 0');
    await app.close();
  });
});
