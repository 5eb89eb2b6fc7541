// @tier ci
import { restToken, testApi } from '@das/app-job-splitter/testing';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import {
  type FilePollReply,
  type JobView,
  rendezvousLimits,
  checkedAttemptsMax,
  filesServed,
  findLiveAttempt,
  findLiveAttempts,
  formatPartId,
  openFileStream,
  workspaceKeyHeader,
} from '@das/contracts';
import { dialUpgrade } from '@das/platform/basics';
import { natsServer } from '@das/testing';
import { WorkspaceApiModule } from '../index.js';

const map = { code: { text: 'def map(item): return item' }, input: { range: [0, 2] } };
const key = '1f'.repeat(32);
const otherKey = '2e'.repeat(32);
const ofService = { publicKey: 'c2VydmljZQ==' };
const ofNode = { publicKey: 'bm9kZQ==' };
const part = formatPartId('map', 0, 2, 0);

describe('the rendezvous of files', () => {
  const api = testApi(natsServer(), [WorkspaceApiModule]);
  type Client = Pick<typeof api, 'rest'>;
  const post = (path: string, body: object, given: string | undefined, { rest }: Client = api) =>
    rest
      .post(path)
      .set(given === undefined ? {} : { [workspaceKeyHeader]: given })
      .send(body);
  const submit = async (given?: string, client?: Client, more = {}) =>
    ((await post('/v1/jobs', { ...map, ...more }, given, client)).body as JobView).id;
  const poll = async (job: string, given: string | undefined, body: object = ofService, client?: Client) =>
    (await post(`/v1/jobs/${job}/workspace`, body, given, client)).body as FilePollReply;
  const ask = async (job: JobView['id'], fields: object = ofNode, attempt = 1) =>
    (
      await api.bus.request(openFileStream, {
        node: api.bus.node,
        attempt: { job, generation: 1, part, attempt },
        ...fields,
      })
    ).body;

  /** Resolves when the poll waits at the rendezvous. */
  async function startPoll(job: JobView['id'], body?: object) {
    const { promise: served, resolve: onServed } = Promise.withResolvers<void>();
    await api.bus.subscribe(filesServed, () => onServed(), { key: job });
    const polled = poll(job, key, body);
    await served;
    return { polled };
  }

  async function openStream() {
    const job = await submit(key);
    const { polled } = await startPoll(job);
    const offer = await ask(job);
    const { offers } = await polled;
    if (offer.outcome !== 'offered') throw new Error(offer.outcome);
    expect({ offer, offers }).toMatchObject({
      offer: { ...ofService, url: api.url },
      offers: [{ ...ofNode, node: 'node-1' }],
    });
    const targets = [offer.target, offers[0]!.target];
    const [node, service] = await Promise.all(targets.map((target) => dialUpgrade(api.url + target)));
    return { job, targets, node: node!.resume(), service: service!.resume() };
  }

  beforeAll(() =>
    api.bus.handle(findLiveAttempt, async ({ attempt }) => (attempt === 1 ? { node: api.bus.node } : {})),
  );

  it('joins a node and a service, and admits each ticket once', async () => {
    const { targets, node, service } = await openStream();
    node.write('question');
    expect(String(await once(service, 'data'))).toBe('question');
    for (const target of [...targets, `/v1/streams/node-9/${'0'.repeat(32)}`, '/v1/streams/'])
      await expect(dialUpgrade(api.url + target)).rejects.toThrow('404');
    service.end('answer');
    expect(await text(node)).toBe('answer');
  });

  it('closes a stream whose node no longer runs a part', async () => {
    const { job, node, service } = await openStream();
    api.clock.advance(0.6 * rendezvousLimits.leaseMs);
    expect(await ask(job, {})).toEqual({ outcome: 'extended' });
    api.clock.advance(0.6 * rendezvousLimits.leaseMs);
    expect(await ask(job, {}, 2)).toEqual({ outcome: 'staleAttempt' });
    node.write('still open');
    await once(service, 'data');
    api.clock.advance(0.4 * rendezvousLimits.leaseMs);
    await once(node, 'close');
  });

  it('closes the streams of a cancelled job, and notifies the service', async () => {
    const { job, node } = await openStream();
    await Promise.all([once(node, 'close'), api.rest.post(`/v1/jobs/${job}/cancel`).expect(200)]);
    expect(await poll(job, key)).toMatchObject({ code: 'JOB_ENDED' });
  });

  it('offers nothing without a service or a live attempt, and passes on a refusal', async () => {
    const job = await submit(key);
    expect(await ask(job)).toEqual({ outcome: 'again' });
    const refusal = { kind: 'untrusted' };
    const refusing = await startPoll(job, { refusal });
    expect(await ask(job, ofNode, 2)).toEqual({ outcome: 'staleAttempt' });
    expect(await ask(job)).toEqual({ outcome: 'refused', refusal });
    await api.passTimeFor(refusing.polled);
  });

  it('gives the offers to the newest poll', async () => {
    const job = await submit(key);
    const older = await startPoll(job);
    const newer = await startPoll(job);
    expect(await ask(job)).toMatchObject({ outcome: 'offered' });
    expect(await newer.polled).toMatchObject({ offers: [ofNode] });
    expect(await api.passTimeFor(older.polled)).toEqual({ offers: [] });
  });

  it('closes a connection with pipelined upgrades', async () => {
    const socket = connect(Number(new URL(api.url).port), '127.0.0.1').on('error', () => undefined);
    const upgrade = 'GET /v1/streams/a HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n';
    socket.resume().write(`GET /health HTTP/1.1\r\nHost: a\r\n\r\n${upgrade.repeat(50)}`);
    await new Promise((resolve) => socket.once('close', resolve));
  });

  it('names the node of a live attempt to the service', async () => {
    await api.bus.handle(findLiveAttempts, async (asked) => ({
      nodes: asked.attempts.map(({ attempt }) => (attempt === 1 ? api.bus.node : null)),
    }));
    const attempts = Array.from({ length: checkedAttemptsMax }, (_, at) => ({ generation: 1, part, attempt: at + 1 }));
    const { body } = await post(`/v1/jobs/${await submit(key)}/workspace/attempts`, { attempts }, key);
    expect(body).toEqual({ nodes: ['node-1', ...attempts.slice(1).map(() => null)] });
  });

  it('serves a request that offers HTTP/2 as an ordinary one', async () => {
    const offer = { connection: 'upgrade, http2-settings', upgrade: 'h2c', 'http2-settings': '' };
    const headers = { ...offer, authorization: `Bearer ${restToken}`, 'content-type': 'application/json' };
    const sent = request(`${api.url}/v1/jobs`, { method: 'POST', headers, agent: false }).end(JSON.stringify(map));
    const [response] = (await once(sent, 'response')) as [NodeJS.ReadableStream];
    expect(JSON.parse(await text(response))).toMatchObject({ id: expect.stringMatching(/^j-/) });
  });

  it('refuses an admin without the key, before and after the service has started', async () => {
    const job = await submit(key);
    const sandboxJob = await submit();
    const tryAll = () => Promise.all([poll(job, undefined), poll(job, otherKey), poll(sandboxJob, undefined)]);
    const refusals = Array.from({ length: 3 }, () => ({ code: 'WORKSPACE_KEY_MISSING' }));
    expect(await tryAll()).toMatchObject(refusals);
    const { polled } = await startPoll(job);
    expect(await tryAll()).toMatchObject(refusals);
    await api.passTimeFor(polled);
  });

  it.each([
    [['submit'], {}, false],
    [['submit', 'network'], {}, true],
    [['submit', 'network'], { isUntrusted: true }, false],
    [['submit', 'network'], { read: ['/data'] }, false],
    [['submit', 'network', 'folders'], { write: ['/data'] }, true],
  ] as const)('serves a job with the scopes %j and the options %j: %s', async (scopes, options, mayRunRemotely) => {
    const user = await api.createUser('ann', [...scopes]);
    const job = await submit(key, user, options);
    expect(api.store.job(job).spec.workspace).toMatchObject({ mayRunRemotely });
    expect(await api.passTimeFor(poll(job, key, ofService, user))).toMatchObject(
      mayRunRemotely ? { offers: [] } : { code: 'SCOPE_MISSING' },
    );
  });

  it.each(['workspace', 'workspace/attempts'])(
    'serves %s only with the scope submit, and only for a visible job',
    async (route) => {
      const job = await submit(key);
      const reader = await api.createUser('rea', ['read']);
      const other = await api.createUser('bob', ['submit']);
      const send = async (client: Client, id: string = job) =>
        (await post(`/v1/jobs/${id}/${route}`, {}, key, client)).body.code;
      expect(await send(reader)).toBe('SCOPE_MISSING');
      expect(await send(other)).toBe('JOB_NOT_FOUND');
      expect(await send(other, 'last')).toBe('JOB_NOT_FOUND');
      expect((await fetch(`${api.url}/v1/jobs/${job}/${route}`, { method: 'POST' })).status).toBe(401);
    },
  );
});
