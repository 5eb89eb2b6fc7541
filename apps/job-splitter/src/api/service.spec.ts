import { once } from 'node:events';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { type ApiOperation, api as operations, toHttpRequest } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { startService } from '@das/platform';
import { natsServer, until } from '@das/testing';
import request from 'supertest';
import { service } from '../service.js';
import { restToken, startTestApi, testApi } from '../testing/test-api.js';

describe('the API', () => {
  const nats = natsServer();
  const api = testApi(nats);
  beforeEach(() => {
    api.store.fault = undefined;
    api.leader = parseNodeId('node-1');
  });

  const get = (path: string) => api.rest.get(path);

  it.each(['/v1/jobs', '/v1/nodes', '/metrics', '/openapi.json', '/v1/nothing', '/healthy', '/health/../v1/jobs'])(
    'rejects requests without a token: %s',
    async (path) => {
      const without = await request(api.url).get(path);
      expect({
        status: without.status,
        code: without.body.code,
        wwwAuthenticate: without.headers['www-authenticate'],
      }).toEqual({ status: 401, code: 'UNAUTHORIZED', wwwAuthenticate: 'Bearer' });
      const wrong = await request(api.url).get(path).set('Authorization', `Bearer ${restToken}x`);
      expect(wrong.status).toBe(401);
    },
  );

  it('rejects every operation that is not open before its body has arrived', async () => {
    const routes = Object.values<ApiOperation>(operations).flatMap(({ http }) => http ?? []);
    const passed: string[] = [];
    for (const route of [...routes, 'OPTIONS /v1/jobs']) {
      const [method, path] = route.replace(/\{\w+\}/g, 'x').split(' ');
      const hasSecretInBody = /^POST \/v1\/(session|nodes\/(join|renew)|servers\/join)$/.test(route);
      const sent = httpRequest(`${api.url}${path}`, {
        method,
        headers: { 'Content-Length': hasSecretInBody ? 0 : 10 },
      });
      sent.flushHeaders();
      const [{ statusCode }] = (await once(sent, 'response')) as [IncomingMessage];
      sent.destroy();
      if (statusCode !== 401) passed.push(route);
    }
    expect(passed.sort()).toEqual([
      'GET /',
      'GET /assets/{name}',
      'GET /health/live',
      'GET /health/ready',
      'GET /health/services',
      'GET /v1/ca',
      'POST /v1/nodes/join',
      'POST /v1/nodes/renew',
      'POST /v1/servers/join',
      'POST /v1/session',
    ]);
  });

  it('gives the same replies over NATS', async () => {
    const { body: job } = await api.rest.post('/v1/jobs').send({ code: { text: 'def main(params): pass' } });
    for (const { http, bus } of [operations.listParts, operations.listLogLines]) {
      const { body } = await get(toHttpRequest(http, { job: job.id }).target);
      expect(await api.ask(`${bus.subject}.me`, { job: job.id })).toEqual(body);
    }
    expect(await api.ask('das.v1.cluster.leader.me', {})).toEqual((await get('/v1/leader')).body);
    expect(await api.ask('das.v1.jobs.results.me', { job: job.id, follow: true })).toMatchObject({ field: 'follow' });
  });

  it('returns a problem document for an unknown route', async () => {
    const { status, body, headers } = await get('/v1/nothing');
    expect({ status, code: body.code, type: body.type }).toEqual({
      status: 404,
      code: 'NOT_FOUND',
      type: 'urn:das-node:error:NOT_FOUND',
    });
    expect(headers['content-type']).toContain('application/problem+json');
    expect((await get('/v1/jobs/%E0%A4%A')).body).toMatchObject({ code: 'REQUEST_INVALID', status: 400 });
  });

  it('lists the nodes with their load, and the leader', async () => {
    const services = ['executor', 'membership'];
    expect((await get('/v1/nodes')).body.nodes).toEqual([
      {
        name: 'node-1',
        state: 'alive',
        leader: true,
        services,
        labels: {},
        restUrl: 'http://127.0.0.1:1',
        slots: 3,
        running: 1,
        queued: 2,
        committing: 0,
        version: '0.1.0',
      },
      {
        name: 'node-2',
        state: 'alive',
        leader: false,
        services,
        labels: {},
        slots: 0,
        running: 0,
        queued: 0,
        version: '0.1.0',
      },
    ]);
    expect((await get('/v1/leader')).body).toEqual({ leader: 'node-1', term: 3 });
  });

  it('reports its health without a token, and is ready if the store and the leader are available', async () => {
    expect((await request(api.url).get('/health/live')).status).toBe(200);
    expect((await request(api.url).get('/health/ready')).body).toEqual({ ready: true, reasons: [] });
    api.leader = undefined;
    const { status, body } = await until(async () => {
      const response = await api.passTimeFor(request(api.url).get('/health/ready'));
      return !response.ok && response;
    });
    const annotations = [{ code: 'outage', component: 'leader', quote: 'unknown' }];
    expect({ status, body }).toEqual({
      status: 503,
      body: { ready: false, reasons: ['leader: unknown'], annotations },
    });
  });

  it('counts its requests by route, not by path', async () => {
    await get('/v1/jobs/j-anything');
    const { text, headers } = await api.passTimeFor(get('/metrics'));
    expect(headers['content-type']).toContain('text/plain');
    expect(headers).not.toHaveProperty('x-powered-by');
    expect(text).toContain('das_http_requests_total{method="GET",route="/v1/jobs/:id",status="404"}');
    expect(text).toMatch(/_duration_seconds_count ([1-9]\d*)\n.*_sum \S+\n[^#]*_bucket\{le="\+Inf"\} \1\n/);
    expect(text).not.toContain('j-anything');
    expect(text).toMatch(/process_resident_memory_bytes \d+/);
  });

  it('reports its address to membership', () => {
    expect(api.attributes).toContainEqual({ service: 'job-splitter', restUrl: api.url });
  });

  it('does not start without a token, and reports the reason', async () => {
    const env = { DAS_NODE: 'node-9', DAS_NATS_URL: nats().url, DAS_NATS_TOKEN: nats().token, DAS_LOG_LEVEL: 'error' };
    await expect(startService(service, env)).rejects.toThrow('DAS_TOKEN: required');
  });

  it('does not start if its port is in use, and reports the port', async () => {
    const port = new URL(api.url).port;
    await expect(startTestApi(nats(), { DAS_NODE: 'node-9', DAS_REST_PORT: port })).rejects.toMatchObject({
      message: expect.stringContaining(port) as string,
      hint: expect.stringContaining('DAS_REST_PORT') as string,
    });
  });
});
