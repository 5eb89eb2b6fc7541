import type { JobView } from '@das/contracts';
import { natsServer } from '@das/testing';
import { testApi } from '../testing/test-api.js';

const map = { code: { text: 'def map(item): return item' }, input: { range: [0, 2] } };

const api = testApi(natsServer());
const post = async (path: string, body: object = {}, key?: string): Promise<JobView & { code: unknown }> =>
  (
    await api.rest
      .post(path)
      .set(key === undefined ? {} : { 'idempotency-key': key })
      .send(body)
  ).body as never;
const retry = (job: JobView, body?: object, key?: string) => post(`/v1/jobs/${job.id}/retry`, body, key);

async function cancel(job: JobView): Promise<JobView> {
  await post(`/v1/jobs/${job.id}/cancel`);
  return job;
}
const createCancelled = async () => cancel(await post('/v1/jobs', map));

describe('a second retry of one job', () => {
  it('joins the first one while it runs, and after it has succeeded', async () => {
    const job = await createCancelled();
    const [first, second] = await Promise.all([retry(job), retry(job)]);
    const overNats = await api.ask<JobView>('das.v1.jobs.retry.me', { job: job.id });
    api.store.end(api.store.job(first.id), 'succeeded');
    expect(first.retryOf).toBe(job.id);
    for (const { id } of [second, overNats, await retry(job)]) expect(id).toBe(first.id);
  });

  it('joins only if it asks for nothing else', async () => {
    const job = await createCancelled();
    const first = await retry(job, { limits: { wallMs: 200 } });
    expect((await retry(job, { limits: { wallMs: 200 }, params: {} })).id).toBe(first.id);
    expect((await retry(job, { limits: { wallMs: 300 } })).code).toBe('JOB_UNFINISHED');
    const submission = { ...map, input: { job: job.id, retry: 'failed' } };
    expect((await post('/v1/jobs', submission)).code).toBe('JOB_UNFINISHED');
    api.store.end(api.store.job(first.id), 'succeeded');
    expect((await retry(job, { retries: 9 })).code).toBe('RETRY_NOTHING');
    expect((await retry(job, { items: 'all' })).retryOf).toBe(job.id);
  });

  it('continues the first one if that has not finished, and a known key still returns its own job', async () => {
    const job = await createCancelled();
    const first = await retry(job, {}, 'first-retry');
    api.store.end(api.store.job(first.id), 'failed');
    expect((await retry(job)).retryOf).toBe(first.id);
    expect((await retry(job, {}, 'first-retry')).id).toBe(first.id);
  });

  it("neither repeats nor reveals another user's retry", async () => {
    const { token } = (await api.rest.post('/v1/tokens').send({ user: 'ann' })).body as { token: string };
    const postAsAnn = async (path: string, body = {}): Promise<JobView> =>
      (await api.rest.post(path).auth(token, { type: 'bearer' }).send(body)).body as JobView;
    const job = await cancel(await postAsAnn('/v1/jobs', map));
    await cancel(await retry(job));
    expect(await postAsAnn(`/v1/jobs/${job.id}/retry`)).toMatchObject({ code: 'SCOPE_MISSING' });
  });
});

it('a retry keeps a start time only until it has passed', async () => {
  const job = await createCancelled();
  const startAt = api.store.clock.now() + 60_000;
  api.store.job(job.id).startAt = startAt;
  expect(await cancel(await retry(job))).toMatchObject({ startAt: new Date(startAt).toISOString() });
  api.store.clock.advance(60_000);
  const late = await retry(job);
  expect({ state: late.state, startAt: late.startAt }).toEqual({ state: 'running', startAt: undefined });
});

it.each([
  ['the same', {}],
  ['another', { params: { day: 2 } }],
])('the key of a cancelled job refuses %s submission', async (name, more) => {
  const key = name.replace(' ', '-');
  const job = await cancel(await post('/v1/jobs', map, key));
  expect(await post('/v1/jobs', { ...map, ...more }, key)).toMatchObject({
    code: 'IDEMPOTENCY_KEY_CANCELLED',
    detail: expect.stringContaining(`job ${job.id}, which was cancelled`),
  });
});
