import { text } from 'node:stream/consumers';
import { limits } from '@das/contracts';
import { SystemClock } from '@das/platform/basics';
import { FakeClock, flushPromises, until } from '@das/testing';
import { startTestServer as serve } from '@das/testing/http';
import { ClusterClient } from './cluster-client.js';
import { followCompleted } from './completed-items.js';
import { JobFeeder } from './job-feeder.js';

const createClient = (...urls: string[]) => new ClusterClient({ urls, token: 'secret' }, new SystemClock());

describe('the feeder of an open job', () => {
  let requests: [target: string, body: string][];
  let feeder: JobFeeder;
  beforeEach(() => {
    requests = [];
  });
  afterEach(() => feeder.close());

  /** Starts a node that records each request, and replies when `gate` resolves. */
  const serveNode = (gate?: Promise<void>, isDying = false) =>
    serve((request, response) => {
      void text(request).then(async (body) => {
        requests.push([request.url?.replace('/v1/jobs/j-1/', '') ?? '', body]);
        await gate;
        if (isDying) response.destroy();
        else response.end('{}');
      });
    });

  it('repeats a lost batch unchanged on the next node, and seals after the last batch', async () => {
    feeder = new JobFeeder(createClient(await serveNode(undefined, true), await serveNode()), 'j-1', 30_000);
    await feeder.add('1');
    await flushPromises();
    for (const line of ['2', '3']) await feeder.add(line);
    await feeder.seal();
    expect(requests).toEqual([
      ['items?from=0', '1\n'],
      ['items?from=0', '1\n'],
      ['items?from=1', '2\n3\n'],
      ['seal?items=3', ''],
    ]);
  });

  it('makes the caller wait while a full batch is unsent, and counts bytes instead of characters', async () => {
    let open = (): void => undefined;
    feeder = new JobFeeder(createClient(await serveNode(new Promise((done) => (open = done)))), 'j-1', 30_000);
    let added = 0;
    const adding = (async () => {
      for (; added < 10; added++) await feeder.add(`"${'é'.repeat(200_000)}"`);
      await feeder.seal();
    })();
    await until(() => requests.length === 1);
    expect(added).toBeLessThanOrEqual(4);
    open();
    await adding;
    expect(feeder.stored).toBe(10);
    for (const [, body] of requests) expect(Buffer.byteLength(body)).toBeLessThanOrEqual(limits.pageBytesMax);
  });

  it('reports a rejected batch by its signal and to later calls', async () => {
    const problem = { type: 't', title: 't', status: 409, detail: 'sealed', code: 'JOB_CLOSED' };
    const url = await serve((_, response) => response.writeHead(409).end(JSON.stringify(problem)));
    feeder = new JobFeeder(createClient(url), 'j-1', 30_000);
    await feeder.add('1');
    await expect(feeder.seal()).rejects.toMatchObject({ problem });
    expect({ reason: feeder.signal.reason, stored: feeder.stored }).toMatchObject({ reason: { problem }, stored: 0 });
  });

  it('renews the lease until it is closed', async () => {
    const clock = new FakeClock();
    feeder = new JobFeeder(new ClusterClient({ urls: [await serveNode()], token: 't' }, clock), 'j-1', 3_000);
    await until(() => (clock.advance(100), requests.length >= 2));
    expect(requests[1]?.[0]).toBe('lease');
    feeder.close();
    await until(() => clock.pending === 0);
  });
});

it('completed items continue on another node after the last cursor, and none is repeated', async () => {
  const first = '{"item":1,"value":1}\n';
  const second = '{"item":0,"value":0}\n';
  const breaking = await serve((_, response) => {
    response.write(`${first}{"cursor":"a"}\n${second}{"it`, () => response.end());
  });
  const whole = await serve((request, response) =>
    response.end(`${request.url?.endsWith('after=a') ? '' : first}${second}{"end":{"state":"succeeded"}}\n`),
  );
  const lines = [];
  for await (const line of followCompleted(createClient(breaking, whole), 'j-1')) lines.push(line);
  expect(lines).toEqual([{ item: 1, value: 1 }, { item: 0, value: 0 }, { end: { state: 'succeeded' } }]);
});
