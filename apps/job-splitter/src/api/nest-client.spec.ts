import { type JobView, type Problem, readEndedJobs } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { natsServer } from '@das/testing';
import { type ClientProxy, ClientProxyFactory, Transport } from '@nestjs/microservices';
import { firstValueFrom, retry, timeout } from 'rxjs';
import { testApi } from '../testing/test-api.js';

const submission = { code: { text: 'def map(item): return item\n' }, input: { items: [1, 2, 3] } };

describe('an unmodified NestJS ClientProxy over NATS', () => {
  const nats = natsServer();
  const api = testApi(nats);
  let client: ClientProxy;
  beforeAll(async () => {
    const options = { servers: [nats().url], token: nats().token };
    client = ClientProxyFactory.create({ transport: Transport.NATS, options });
    await client.connect();
  });
  afterAll(() => client?.close());
  beforeEach(() => {
    api.store.jobs.clear();
    api.store.answersLost = false;
  });

  const send = <T>(verb: string, body: object): Promise<T> =>
    firstValueFrom(client.send<T>(`das.v1.jobs.${verb}.me`, body).pipe(timeout(5_000)));

  it('receives the submitted job, which runs once although the client may retry', async () => {
    const sent = client.send<JobView>('das.v1.jobs.submit.me', submission).pipe(timeout(5_000), retry(2));
    const job = await firstValueFrom(sent);
    expect([...api.store.jobs.keys()]).toEqual([job.id]);
    expect(await send<JobView>('get', { job: job.id })).toMatchObject({ id: job.id, items: { total: 3 } });
  });

  it('receives an error as a problem document', async () => {
    const failed = await send('get', { job: 'j-missing' }).catch((thrown: unknown) => thrown as Problem);
    expect(failed).toMatchObject({ code: 'JOB_NOT_FOUND', status: 404 });
    await expect(send('submit', { input: { items: [1] } })).rejects.toMatchObject({
      code: 'REQUEST_INVALID',
      field: 'code',
    });
    expect(api.store.jobs.size).toBe(0);
  });

  it('receives the same job if it sends a submission with its idempotencyKey again', async () => {
    const keyed = { ...submission, idempotencyKey: 'nest-1' };
    const first = await send<JobView>('submit', keyed);
    const again = await send<JobView>('submit', keyed);
    expect(again.id).toBe(first.id);
    expect(api.store.jobs.size).toBe(1);
  });

  it('receives the bytes of a result as base64, with the cursor of the next page', async () => {
    const { id } = await send<JobView>('submit', submission);
    const job = api.store.job(id);
    for (let item = 0; item < 4; item++) api.store.commit(job, 'map', item, [`"é${item}"`]);
    api.store.end(job, 'succeeded');
    let result = '';
    for (let cursor: string | undefined, isFirst = true; isFirst || cursor !== undefined; isFirst = false) {
      const page = await send<{ base64: string; next?: string }>('results', { job: id, cursor });
      result += Buffer.from(page.base64, 'base64').toString();
      cursor = page.next;
    }
    expect(result).toBe('"é0"\n"é1"\n"é2"\n"é3"\n');
  });

  it('receives a result as JSON values, with the cursor of the next page', async () => {
    const { id } = await send<JobView>('submit', submission);
    const job = api.store.job(id);
    await expect(send('values', { job: id })).rejects.toMatchObject({ code: 'JOB_UNFINISHED' });
    for (let item = 0; item < 4; item++) api.store.commit(job, 'map', item, [`{"é":${item}}`]);
    api.store.end(job, 'succeeded');
    const first = await send<{ next: string }>('values', { job: id });
    expect(first).toEqual({ values: [{ é: 0 }, { é: 1 }, { é: 2 }], next: expect.any(String) });
    expect(await send('values', { job: id, cursor: first.next })).toEqual({ values: [{ é: 3 }] });
  });

  it('waits for an ended job from the cursor of its first read, also if the announcement of the end is lost', async () => {
    const start = '0123456789abcdef.4';
    const next = '0123456789abcdef.5';
    const ended = { id: parseJobId('j-1'), state: 'failed', cursor: next } as const;
    const cursors: string[] = [];
    await api.bus.handle(readEndedJobs, async ({ after }) =>
      cursors.push(after) < 3 ? { jobs: [], cursor: start } : { jobs: [{ ...ended, finishedAt: 0 }], cursor: next },
    );
    const page = firstValueFrom(client.send('das.v1.jobs.ended.me', { after: 'now', waitMs: 60_000 }));
    const jobs = [{ ...ended, finishedAt: '1970-01-01T00:00:00.000Z' }];
    expect(await api.passTimeFor(page)).toEqual({ jobs, cursor: next });
    expect(cursors).toEqual(['now', start, start]);
  });

  it('receives JSON replies unchanged', async () => {
    expect(await api.ask('das.v1.jobs.submit.me', { ...submission, name: '"pattern"' })).toMatchObject({
      name: '"pattern"',
      state: expect.any(String),
    });
  });
});
