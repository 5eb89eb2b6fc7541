import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { api } from '@das/contracts';
import { SystemClock } from '@das/platform/basics';
import { startTestServer } from '@das/testing/http';
import { NodeClient } from './client.js';
import { ClusterClient } from './cluster-client.js';

describe('a call of an operation', () => {
  let client: NodeClient;
  beforeEach(async () => {
    const url = await startTestServer((request, response) => {
      const { method, url: target, headers } = request;
      void text(request).then((body) => response.end(JSON.stringify([method, target, headers['content-type'], body])));
    });
    client = new NodeClient(url);
  });

  it('is the same with the row of the table and with its route', async () => {
    const sent = ['DELETE', '/v1/jobs/j-1', null, ''];
    expect(await client.call(api.deleteJob, { job: 'j-1' })).toEqual(sent);
    expect(await client.call('DELETE /v1/jobs/{id}', { job: 'j-1' })).toEqual(sent);
  });

  it('sends the fields of a POST as JSON', async () => {
    const sent = await client.call(api.findMissingObjects, { sha256: [] });
    expect(sent).toEqual(['POST', '/v1/objects/missing', 'application/json', '{"sha256":[]}']);
  });

  it.each([
    [{ name: 'a' }, 'application/json', '{"name":"a"}'],
    [new Blob(['bytes']), 'application/octet-stream', 'bytes'],
    [new FormData(), expect.stringContaining('multipart/form-data; boundary='), expect.any(String)],
  ])('sends an upload as the body, and the fields as the query: %p', async (upload, type, body) => {
    const sent = await client.call(api.submitJob, { wait: '1s' }, { upload });
    expect(sent).toEqual(['POST', '/v1/jobs?wait=1s', type, body]);
  });

  it.each(['', '.', '..', 'summary'])('rejects the job %j, which would select another route', async (job) => {
    await expect(client.call(api.getJob, { job })).rejects.toMatchObject({ problem: { status: 400, field: 'job' } });
  });

  it('ignores a slash at the end of the URL', async () => {
    const url = `${client.url}/`;
    for (const one of [new NodeClient(url), new ClusterClient({ urls: [url], token: 't' }, new SystemClock())])
      expect(await one.call(api.listNodes, {})).toContain('/v1/nodes');
  });

  it.each(['1\n', '1\n2\n'])('refers to `open` if the reply consists of lines: %j', async (lines) => {
    const type = { 'content-type': 'application/x-ndjson; charset=utf-8' };
    const node = new NodeClient(await startTestServer((_, response) => void response.writeHead(200, type).end(lines)));
    // @ts-expect-error The operation has no JSON reply.
    await expect(node.call(api.getResults, { job: 'j-1' })).rejects.toThrow('use `open`');
    // @ts-expect-error The reply is the result, not the job.
    await expect(node.call(api.submitJob, { wait: '1s', results: true })).rejects.toThrow('use `open`');
  });

  it('compiles only if it matches the table', async () => {
    // @ts-expect-error The field `job` is missing.
    await client.call(api.getJob, {});
    // @ts-expect-error The table has no such route.
    await client.call('GET /v1/job', {});
    // @ts-expect-error The operation has no upload.
    await client.call(api.drainNode, { node: 'a' }, { upload: new Blob([]) });
    // @ts-expect-error The reply has no such field.
    expect((await client.call(api.listNodes, {})).jobs).toBeUndefined();
  });
});

describe('a server that is not a node', () => {
  const call = async (listener: RequestListener) =>
    new NodeClient(await startTestServer(listener)).call(api.signIn, { token: 'secret' });

  it('cannot redirect a request with its secrets', async () => {
    const location = await startTestServer((_, response) => void response.end('{}'));
    await expect(call((_, response) => response.writeHead(307, { location }).end())).rejects.toThrow('status 307');
  });

  it('is reported if its reply is not JSON', async () => {
    await expect(call((_, response) => response.end('<html>'))).rejects.toThrow('status 200: <html>');
  });

  it('cannot send an error that never ends', async () => {
    await expect(call((_, response) => response.writeHead(500).write('x'.repeat(2 ** 21)))).rejects.toThrow(
      'status 500',
    );
  });
});
