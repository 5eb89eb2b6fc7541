import {
  type JobView,
  type RelayedRequest,
  filesServed,
  findLiveAttempt,
  relayFileRequest,
  workspaceKeyHeader,
} from '@das/contracts';
import { natsServer } from '@das/testing';
import { createPoll, createRelayed } from '../testing/file-requests.js';
import { testApi } from '../testing/test-api.js';

const map = { code: { text: 'def map(item): return item' }, input: { range: [0, 2] } };
const [key, otherKey] = ['1f'.repeat(32), '2e'.repeat(32)];

describe('the relay of files', () => {
  const api = testApi(natsServer());
  type Client = Pick<typeof api, 'rest'>;
  const post = (path: string, body: object, given: string | undefined, { rest }: Client = api) =>
    rest
      .post(path)
      .set(given === undefined ? {} : { [workspaceKeyHeader]: given })
      .send(body);
  const submit = async (given?: string, client?: Client, more = {}) =>
    ((await post('/v1/jobs', { ...map, ...more }, given, client)).body as JobView).id;
  const poll = async (job: string, given: string | undefined, body: object = createPoll(), client?: Client) =>
    (await post(`/v1/jobs/${job}/workspace`, body, given, client)).body as { requests: RelayedRequest[] };

  function ask(job: JobView['id']) {
    const request = createRelayed('1', 'node-1', { ask: 'stat', paths: ['/not-utf-8-\udcff'] });
    return api.bus.request(relayFileRequest, { ...request, attempt: { ...request.attempt, job } });
  }

  beforeAll(() => api.bus.handle(findLiveAttempt, async () => ({ node: api.bus.node })));

  it('announces a service, and passes on a request and its reply', async () => {
    const job = await submit(key);
    expect((await ask(job)).body).toEqual({ outcome: 'again' });
    const served = jest.fn();
    await api.bus.subscribe(filesServed, (body) => served(body), { key: job });
    await poll(job, key);
    const asking = ask(job);
    const { requests } = await poll(job, key, createPoll({ waits: true }));
    expect(requests).toMatchObject([{ node: 'node-1', request: { paths: ['/not-utf-8-\udcff'] } }]);
    await poll(job, key, createPoll({ replies: [{ id: requests[0]!.id, reply: { answer: 'done' } }] }));
    expect((await asking).body).toEqual({ outcome: 'answered', reply: { answer: 'done' } });
    expect(served).toHaveBeenCalledWith({ job, node: 'node-1' });
  });

  it('refuses an admin without the key, before and after the service has started', async () => {
    const [job, sandboxJob] = [await submit(key), await submit()];
    const tryAll = () => Promise.all([poll(job, undefined), poll(job, otherKey), poll(sandboxJob, undefined)]);
    const refusals = Array.from({ length: 3 }, () => ({ code: 'WORKSPACE_KEY_MISSING' }));
    expect(await tryAll()).toMatchObject(refusals);
    expect(await poll(job, key)).toEqual({ requests: [] });
    expect(await tryAll()).toMatchObject(refusals);
  });

  it('reports the end of a job to its service', async () => {
    const job = await submit(key);
    await poll(job, key);
    await api.rest.post(`/v1/jobs/${job}/cancel`).expect(200);
    await poll(job, key, createPoll({ waits: true }));
    expect(await poll(job, key)).toMatchObject({ code: 'JOB_ENDED' });
  });

  it('refuses a reply that is not valid', async () => {
    const body = { ...createPoll(), replies: [{ id: '1', reply: { answer: 'other' } }] };
    expect(await poll(await submit(key), key, body)).toMatchObject({ code: 'REQUEST_INVALID' });
  });

  it.each([
    [['submit'], {}, false],
    [['submit', 'network'], {}, true],
    [['submit', 'network'], { isUntrusted: true }, false],
    [['submit', 'network'], { read: ['/data'] }, false],
    [['submit', 'network', 'folders'], { write: ['/data'] }, true],
  ] as const)('serves a job with the scopes %j and the options %j: %s', async (scopes, options, mayCopy) => {
    const user = await api.createUser('ann', [...scopes]);
    const job = await submit(key, user, options);
    expect(api.store.job(job).spec.workspace).toMatchObject({ mayCopy });
    expect(await poll(job, key, createPoll(), user)).toMatchObject(
      mayCopy ? { requests: [] } : { code: 'SCOPE_MISSING' },
    );
  });
});
