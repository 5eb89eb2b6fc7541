import { limits, workspaceKeyHeader } from '@das/contracts';
import { natsServer } from '@das/testing';
import { readInput } from '../testing/fake-store.js';
import { asText, testApi } from '../testing/test-api.js';

const code = { text: 'def map(item):\n    return item\n' };
const toLine = (item: unknown, more: object = {}) => JSON.stringify({ code, input: { items: [item] }, ...more });
const toUnknown = (job?: string) => ({ job, problem: expect.objectContaining({ code: 'JOB_NOT_FOUND' }) });

describe('batches of jobs', () => {
  const nats = natsServer();
  const api = testApi(nats);
  beforeEach(() => {
    api.store.onSealed = () => undefined;
  });

  async function post(path: string, body: string | object, rest = api.rest) {
    const type = typeof body === 'string' ? 'application/x-ndjson' : 'application/json';
    const response = await rest.post(`/v1/job-batches${path}`).type(type).send(body).buffer().parse(asText);
    return (response.body as string)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  }
  const submit = async (items: unknown[], rest = api.rest): Promise<string[]> =>
    (await post('', items.map((item) => toLine(item)).join('\n'), rest)).map(({ job }) => job.id);

  it('accepts or refuses each line on its own, and keeps all digits', async () => {
    const lines = [
      toLine(1, { idempotencyKey: 'one' }),
      '{"code":',
      toLine(2, { retries: -1 }),
      toLine(3, { idempotencyKey: 'one' }),
      toLine(4, { idempotencyKey: 4 }),
      `[${toLine(5)}]`,
      toLine('long').replace('"long"', '9007199254740993'),
    ];
    const replies = await post('', lines.join('\n'));
    expect(replies.map(({ job, problem }) => (job ? readInput(api.store.job(job.id)) : problem.code))).toEqual([
      '1\n',
      'REQUEST_INVALID',
      'REQUEST_INVALID',
      'IDEMPOTENCY_KEY_REUSED',
      'REQUEST_INVALID',
      'REQUEST_INVALID',
      '9007199254740993\n',
    ]);
    const single = await api.rest
      .post('/v1/jobs')
      .set('Idempotency-Key', 'one')
      .send(JSON.parse(toLine(1)));
    expect(single.body.id).toBe(replies[0].job.id);
    expect(api.listAudit('job.submit').map(({ object }) => object)).toEqual([replies[0].job.id, replies[6].job.id]);
  });

  it('reads a file with a byte order mark, CRLF and empty lines', async () => {
    const replies = await post('', `\ufeff${toLine('a\u2028b')}\r\n\r\n  ${toLine(2)}\r\n`);
    expect(replies.map(({ job }) => readInput(api.store.job(job.id)))).toEqual(['"a\u2028b"\n', '2\n']);
  });

  it.each([0, limits.batchJobsMax + 1])('refuses %d lines, and creates no job', async (count) => {
    const before = api.store.jobs.size;
    expect(await post('', `${toLine(1)}\n`.repeat(count))).toMatchObject([{ code: 'REQUEST_INVALID', status: 400 }]);
    expect(api.store.jobs.size).toBe(before);
  });

  it.each([
    ['Idempotency-Key', 'all'],
    [workspaceKeyHeader, 'a'.repeat(64)],
  ])('refuses the header %s instead of ignoring it', async (field, value) => {
    const before = api.store.jobs.size;
    const response = await api.rest
      .post('/v1/job-batches')
      .set(field, value)
      .type('application/x-ndjson')
      .send(toLine(1));
    expect(response.body).toMatchObject({ code: 'REQUEST_INVALID', status: 400, field });
    expect(api.store.jobs.size).toBe(before);
  });

  it('tells a proxy to pass on each line at once', async () => {
    const { headers } = await api.rest
      .post('/v1/job-batches')
      .type('application/x-ndjson')
      .send(toLine(1))
      .buffer()
      .parse(asText);
    expect(headers['x-accel-buffering']).toBe('no');
  });

  it('adds the ends of the jobs to the response, even of those that end before their submission is answered', async () => {
    api.store.onSealed = (job) =>
      readInput(job) === '1\n' ? api.store.end(job, 'succeeded', { result: '2\n' }) : api.store.end(job, 'failed');
    const [one, other, ...ends] = await post('?waitMs=60000', `${toLine(1)}\n${toLine(0)}`);
    expect(ends).toHaveLength(2);
    expect(ends).toContainEqual({ job: one.job.id, state: 'succeeded', result: '2\n' });
    expect(ends).toContainEqual({ job: other.job.id, state: 'failed' });
  });

  it('reports each awaited job once: at its end, also without an announcement, or when the time has passed', async () => {
    const jobs = await submit([1, 2, 3]);
    const [early, silent] = jobs.map((id) => api.store.job(id));
    api.store.commit(early!, 'map', 0, ['10']);
    api.store.end(early!, 'succeeded');
    const waiting = post('/wait', { jobs: [...jobs, jobs[0], 'j-unknown'], waitMs: 3_000 });
    api.store.end(silent!, 'cancelled', { silently: true });
    expect(await api.passTimeFor(waiting)).toEqual([
      toUnknown('j-unknown'),
      { job: jobs[0], state: 'succeeded', result: '10\n' },
      { job: jobs[1], state: 'cancelled' },
      { job: jobs[2], state: 'running' },
    ]);
  });

  it("does not reveal another user's job, even if its end is announced during the wait", async () => {
    const ann = await api.createUser('ann', ['submit']);
    const bob = await api.createUser('bob', ['submit']);
    const [foreign] = await submit([1], ann.rest);
    const [own] = await submit([2], bob.rest);
    const waiting = post('/wait', { jobs: [foreign, own], waitMs: 60_000 }, bob.rest);
    const announce = () => api.store.end(api.store.job(foreign!), 'succeeded', { result: '"secret"\n' });
    api.store.onRead = () => {
      api.store.onRead = () => undefined;
      announce();
      setImmediate(() => api.store.end(api.store.job(own!), 'failed'));
    };
    expect(await waiting).toEqual([toUnknown(foreign), { job: own, state: 'failed' }]);
  });
});
