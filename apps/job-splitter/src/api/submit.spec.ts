import { Fault, jobChanged, jobsUploading, limits } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { SystemClock, createId } from '@das/platform';
import type { MemoryJob } from '@das/store-core/testing';
import { natsServer } from '@das/testing';
import { readInput } from '../testing/fake-store.js';
import { asText, testApi } from '../testing/test-api.js';

const text = 'def map(item):\n    return item\n';
const mapJob = { code: { text }, input: { items: [1, { a: 'é' }, null] } };

describe('submitting a job', () => {
  const nats = natsServer();
  const api = testApi(nats);
  beforeEach(() => {
    api.store.onSealed = () => undefined;
    api.store.fault = undefined;
    api.store.answersLost = false;
  });

  const post = (path = '/v1/jobs') => api.rest.post(path);
  /** Sets each job to `succeeded` when its input is complete. The result of each item is the item itself. */
  const echo = (job: MemoryJob): void => {
    const lines = readInput(job).split('\n').slice(0, -1);
    lines.forEach((line, item) => api.store.commit(job, 'map', item, [line]));
    api.store.end(job, 'succeeded');
  };

  it('returns 202 with the job and its address after the complete input is stored', async () => {
    const { status, body, headers } = await post().send({ ...mapJob, name: 'three', params: { a: 1 }, tolerate: '5%' });
    expect({ status, location: headers.location }).toEqual({ status: 202, location: `/v1/jobs/${body.id}` });
    expect(body).toMatchObject({
      name: 'three',
      state: 'running',
      contact: 'node-1',
      items: { total: 3, final: true },
    });
    const stored = api.store.job(body.id);
    expect(readInput(stored)).toBe('1\n{"a":"é"}\nnull\n');
    expect(api.store.readCode(stored)).toBe(text);
    expect(stored.spec).toMatchObject({
      params: { a: 1 },
      options: { tolerate: '5%' },
      filename: 'job.py',
    });
    expect(body.id).toMatch(/^j-[a-z0-9]{10}$/);
  });

  it.each(['REST', 'NATS'])('stores numbers of items and parameters with all their digits: %s', async (way) => {
    const json = `{"code":{"text":${JSON.stringify(text)}},"input":{"items":[9007199254740993,{"x":0.12345678901234567890}]},"params":{"id":12345678901234567890}}`;
    const { id } =
      way === 'NATS'
        ? await api.ask<{ id: string }>('das.v1.jobs.submit.me', json)
        : (await post().set('Content-Type', 'application/json').send(json)).body;
    const stored = api.store.job(id);
    expect(readInput(stored)).toBe('9007199254740993\n{"x":0.12345678901234567890}\n');
    expect(stored.spec).toMatchObject({
      params: { id: '12345678901234567890' },
      exactParams: '{"id":12345678901234567890}',
    });
  });

  it('with wait, responds when the job has ended', async () => {
    api.store.onSealed = echo;
    const { status, body } = await post('/v1/jobs?wait=30s').send(mapJob);
    expect(status).toBe(200);
    expect(body).toMatchObject({ state: 'succeeded', wallMs: 5, items: { committed: 3 } });
  });

  it('with wait and Accept: NDJSON, returns the result, even if the job ends before the reply to its creation arrives', async () => {
    api.store.onSealed = echo;
    const asked = api.store.gets;
    const byHeader = await post('/v1/jobs?wait=30s')
      .set('Accept', 'application/x-ndjson')
      .buffer(true)
      .parse(asText)
      .send(mapJob);
    const byQuery = await post('/v1/jobs?wait=30s&results=1').buffer(true).parse(asText).send(mapJob);
    expect({ byHeader: byHeader.status, byQuery: byQuery.status }).toEqual({ byHeader: 200, byQuery: 200 });
    expect(byHeader.body).toBe('1\n{"a":"é"}\nnull\n');
    expect(byQuery.body).toBe(byHeader.body);
    expect(api.store.gets).toBe(asked);
    expect(byQuery.headers['content-type']).toContain('application/x-ndjson');
  });

  it('with wait and Accept: NDJSON, returns the result that the announcement contains', async () => {
    api.store.onSealed = (job) => api.store.end(job, 'succeeded', { result: '"told"\n' });
    const { status, body } = await post('/v1/jobs?wait=30s&results=1').buffer(true).parse(asText).send(mapJob);
    expect({ status, body }).toEqual({ status: 200, body: '"told"\n' });
  });

  it('returns 202 if the time of wait expires before the job ends', async () => {
    const { status, body } = await post('/v1/jobs?wait=50ms').send(mapJob);
    expect({ status, state: body.state }).toEqual({ status: 202, state: 'running' });
  });

  it('with wait, detects the end of the job by polling if the announcement is lost', async () => {
    api.store.onSealed = (job) => api.store.end(job, 'succeeded', { silently: true });
    const { status, body } = await post('/v1/jobs?wait=30s').send(mapJob);
    expect({ status, state: body.state }).toEqual({ status: 200, state: 'succeeded' });
  });

  it('returns the view of a failed job, or 409 with the failure if the client requested the result', async () => {
    const failure = { code: 'SCRIPT_ERROR', message: 'item 1: boom', item: 1, traceback: 'Traceback …' };
    api.store.onSealed = (job) => api.store.end(job, 'failed', { failure });
    expect((await post('/v1/jobs?wait=30s').send(mapJob)).body).toMatchObject({ state: 'failed', failure });
    const { status, body } = await post('/v1/jobs?wait=30s&results=1').send(mapJob);
    expect(status).toBe(409);
    expect(body).toMatchObject({
      code: 'JOB_ENDED',
      failure,
      detail: expect.stringContaining('item 1: boom') as string,
    });
  });

  it('passes the trace of the caller to the job, and ignores an invalid trace', async () => {
    const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
    const traced = await post().set('traceparent', traceparent).send(mapJob);
    const strange = await post().set('traceparent', 'x').send(mapJob);
    expect(api.store.job(traced.body.id).spec.traceparent).toBe(traceparent);
    expect(api.store.job(strange.body.id).spec.traceparent).toBeUndefined();
  });

  it('accepts a job although the reply to its creation was lost', async () => {
    for (const job of [mapJob, { code: { text }, input: { range: [0, 8] } }]) {
      api.store.loseNextReply = true;
      const { status, body } = await post().send(job);
      expect({ status, state: body.state }).toEqual({ status: 202, state: 'running' });
    }
  });

  it('does not notify the leader itself, because the store does', async () => {
    const woken: string[] = [];
    const cancel = await api.bus.subscribe(jobChanged, ({ job }) => void woken.push(job));
    const { body } = await post().send(mapJob);
    await post().send(mapJob);
    cancel();
    expect(woken).not.toContain(body.id);
  });

  describe('with an Idempotency-Key', () => {
    const postWithKey = (key: string, body: object) => post().set('Idempotency-Key', key).send(body);

    it('returns the same response again, over NATS as well, without a second job', async () => {
      const before = api.store.jobs.size;
      const first = await postWithKey('same', mapJob);
      const again = await postWithKey('"same"', mapJob);
      expect({ status: again.status, location: again.headers.location, body: again.body }).toEqual({
        status: 202,
        location: first.headers.location,
        body: first.body,
      });
      expect(await api.ask('das.v1.jobs.submit.me', { ...mapJob, idempotencyKey: 'same' })).toEqual(first.body);
      expect(api.store.jobs.size).toBe(before + 1);
    });

    it('waits for the end of the job again and returns its result, even if the job ended long ago', async () => {
      api.store.onSealed = echo;
      const { body } = await postWithKey('ended', mapJob);
      api.store.onSealed = () => undefined;
      const again = post('/v1/jobs?wait=30s&results=1').set('Idempotency-Key', 'ended').buffer(true).parse(asText);
      expect((await again.send(mapJob)).body).toBe('1\n{"a":"é"}\nnull\n');
      const asView = await post('/v1/jobs?wait=30s').set('Idempotency-Key', 'ended').send(mapJob);
      expect(asView).toMatchObject({ status: 200, body: { id: body.id, state: 'succeeded', items: { committed: 3 } } });
    });

    it('rejects a different body', async () => {
      await postWithKey('reused', mapJob);
      const { status, body } = await postWithKey('reused', { ...mapJob, input: { items: [1] } });
      expect({ status, code: body.code }).toEqual({ status: 422, code: 'IDEMPOTENCY_KEY_REUSED' });
    });

    it('asks the client to retry later while the first submission is still being uploaded', async () => {
      const holder = await postWithKey('uploading', { code: { text }, input: { range: [0, 3] } });
      const stored = api.store.job(holder.body.id);
      const otherNode = new TypedServiceBus(
        api.plain,
        { node: parseNodeId('node-9'), service: 'job-splitter' },
        new SystemClock(),
        createId,
      );
      Object.assign(stored, { state: 'submitted', spec: { ...stored.spec, contact: otherNode.node } });
      for (const key of api.store.keys.values()) if (key.job === holder.body.id) key.digest = undefined;
      const stop = await otherNode.handle(jobsUploading, async () => ({ uploading: true }));
      const { status, body, headers } = await postWithKey('uploading', mapJob);
      stop();
      expect({ status, code: body.code, retryAfter: headers['retry-after'] }).toEqual({
        status: 409,
        code: 'IDEMPOTENCY_KEY_IN_USE',
        retryAfter: '2',
      });
      expect(body.detail).toContain('node-9 is still receiving');
    });

    it('rejects an invalid key', async () => {
      const { status, body } = await postWithKey('a b', mapJob);
      expect({ status, field: body.field }).toEqual({ status: 400, field: 'Idempotency-Key' });
    });
  });

  it.each([
    ['no JSON', '{', { status: 400, code: 'REQUEST_INVALID', field: 'the body' }],
    ['no script', {}, { status: 400, code: 'REQUEST_INVALID', field: 'code' }],
    ['an unknown parameter', { ...mapJob, retires: 1 }, { status: 400, field: 'retires' }],
    ['negative retries', { ...mapJob, retries: -1 }, { status: 400, field: 'retries', expected: 'at least 0' }],
    ['an empty script', { code: { text: '\n' } }, { status: 400, code: 'SCRIPT_EMPTY' }],
    ['no known function', { code: { text: 'def mapp(): pass' } }, { status: 400, code: 'SCRIPT_NO_FUNCTION' }],
    ['an unknown language', { code: { text, language: 'perl' } }, { status: 400, code: 'SCRIPT_LANGUAGE' }],
    [
      'a syntax error',
      { code: { text: '\ndef map(:\n' } },
      { status: 400, code: 'SCRIPT_SYNTAX', line: 2, text: 'def map(:' },
    ],
    [
      'no items',
      { code: { text } },
      { status: 400, code: 'INPUT_MISSING', hint: expect.stringContaining('input.range') as string },
    ],
    [
      'an item that is too large',
      { code: { text }, input: { items: ['x'.repeat(limits.itemBytesMax)] } },
      { status: 413, code: 'INPUT_ITEM_TOO_LARGE' },
    ],
  ])('rejects %s with a problem document, and stores nothing', async (_what, body, expected) => {
    const before = api.store.jobs.size;
    const response = await post().type('json').send(body);
    expect(response.headers['content-type']).toContain('application/problem+json');
    expect(response.body).toMatchObject(expected);
    expect(response.status).toBe(response.body.status);
    expect(response.text).not.toMatch(/\bat .*\.(ts|js)/);
    expect(api.store.jobs.size).toBe(before);
  });

  it('rejects JSON that is nested too deeply, in the body and in items', async () => {
    const deep = '['.repeat(400_000);
    const body = await post().set('Content-Type', 'application/json').send(`{"params":{"a":${deep}`);
    expect({ status: body.status, detail: body.body.detail }).toEqual({
      status: 400,
      detail: 'the body is nested too deeply',
    });
    const items = await post()
      .field('spec', '{"input":{"format":"ndjson"}}')
      .attach('code', Buffer.from(text), 'job.py')
      .attach('input', Buffer.from(deep), 'input');
    expect({ status: items.status, detail: items.body.detail }).toEqual({
      status: 400,
      detail: 'input, line 1 is nested too deeply',
    });
  });

  it('rejects a body that is too large and an invalid wait', async () => {
    const large = await post()
      .type('json')
      .send(JSON.stringify({ code: { text: 'x'.repeat(5 * 1024 * 1024) } }));
    expect({ status: large.status, code: large.body.code }).toEqual({ status: 413, code: 'PAYLOAD_TOO_LARGE' });
    expect((await post('/v1/jobs?wait=soon').send(mapJob)).body).toMatchObject({
      code: 'REQUEST_INVALID',
      field: 'wait',
    });
    expect((await post('/v1/jobs?weit=1s').send(mapJob)).body).toMatchObject({
      code: 'REQUEST_INVALID',
      field: 'weit',
    });
  });

  it('returns 503 with Retry-After while the store is unavailable', async () => {
    api.store.fault = new Fault('STORE_UNAVAILABLE', 'no connection to Postgres');
    // This test sends a query instead of a submission, because the API retries submissions (see uploads.spec.ts).
    const { status, body, headers } = await api.rest.get('/v1/jobs');
    expect({ status, code: body.code, retryAfter: headers['retry-after'] }).toEqual({
      status: 503,
      code: 'STORE_UNAVAILABLE',
      retryAfter: '2',
    });
  });

  it('requests the inspection of the script only once', async () => {
    const before = api.executor.inspected;
    const fresh = { ...mapJob, code: { text: `${text}# once` } };
    await post().send(fresh);
    await post().send(fresh);
    expect(api.executor.inspected).toBe(before + 1);
  });
});
