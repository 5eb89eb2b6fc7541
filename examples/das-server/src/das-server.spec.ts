import type { NestExpressApplication } from '@nestjs/platform-express';
import request, { type Test } from 'supertest';
import { createServer, type ServerParts } from './das-server.module.js';
import { animals, link } from './testing/animals.js';

const table = animals();
const running: NestExpressApplication[] = [];

async function start(parts: Partial<ServerParts> = {}): Promise<(body: unknown, path?: string) => Test> {
  const app = await createServer({ table, faults: { latencyMs: 0, failRate: 0 }, rng: () => 1, ...parts });
  running.push(app);
  await app.listen(0, '127.0.0.1');
  const url = await app.getUrl();
  return (body, path = '/function/query-engine') =>
    request(url)
      .post(path)
      .send(body as object);
}

afterEach(async () => {
  await Promise.all(running.splice(0).map((app) => app.close()));
});

describe('over HTTP', () => {
  it.each(['/function/query-engine', '/prod/query-engine'])('handles requests at %s', async (path) => {
    const post = await start();
    const response = await post({ action: 'ping', input: {} }, path);
    expect({ status: response.status, body: response.body }).toEqual({ status: 200, body: { message: 'pong' } });
    expect(response.headers['content-type']).toMatch('application/json');
  });

  it('returns the answers of a query, and its duration', async () => {
    const times = [10, 10.25];
    const post = await start({ stopwatch: () => times.shift() ?? 0 });
    const response = await post({ action: 'query', input: { query: link('Similarity', '$v1', '$v2') } });
    expect(response.status).toBe(200);
    expect(response.body).toHaveLength(14);
    expect(response.headers['content-type']).toMatch('application/json');
    expect(response.headers['x-handler-method-timestamp']).toBe('0.250000');
  });

  it('accepts JSON with another Content-Type', async () => {
    const post = await start();
    const response = await post(undefined).type('form').send('{"action":"count_atoms","input":{}}');
    expect(response.body).toEqual([14, 26]);
  });

  it.each([
    ['{"action":"ping"', 400],
    [{ action: 'ping', input: { more: 1 } }, 400],
    [{ action: 'fetch', input: {} }, 404],
    [{ action: 'get_atom', input: { handle: '0'.repeat(32) } }, 404],
    ['x'.repeat(300_000), 413],
    ['', 400],
  ])('rejects %.40j with %i and a reason', async (body, status) => {
    const post = await start();
    const response = await post(undefined).type('json').send(body);
    expect(response.status).toBe(status);
    expect(response.body).toEqual({ error: expect.stringMatching(/.{10}/) as string });
    expect(response.text).not.toMatch(/\bat .*:\d+/);
  });

  it('returns 404 for other paths', async () => {
    const post = await start();
    expect((await post({}, '/')).status).toBe(404);
  });
});

describe('faults over HTTP', () => {
  const ping = { action: 'ping', input: {} };

  it('return 500 or close the connection', async () => {
    const numbers = [0, 0.1, 0, 0.9, 1];
    const post = await start({ faults: { latencyMs: 0, failRate: 0.5 }, rng: () => numbers.shift() ?? 1 });
    const failed = await post(ping);
    expect({ status: failed.status, body: failed.body }).toEqual({
      status: 500,
      body: { error: 'the server failed (imitated: --fail-rate)' },
    });
    await expect(post(ping)).rejects.toThrow(/socket hang up|ECONNRESET/);
    expect((await post(ping)).status).toBe(200);
  });

  it('delay each request by the latency', async () => {
    const slept: number[] = [];
    const post = await start({ faults: { latencyMs: 700, failRate: 0 }, sleep: async (ms) => void slept.push(ms) });
    expect((await post(ping)).status).toBe(200);
    expect(slept).toEqual([700]);
  });

  it('do not reveal internal errors to clients', async () => {
    const broken = Object.create(table) as typeof table;
    Object.defineProperty(broken, 'nodeCount', {
      get: () => {
        throw new Error('secret');
      },
    });
    const log = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    const post = await start({ table: broken });
    const response = await post({ action: 'count_atoms', input: {} });
    expect({ status: response.status, body: response.body }).toEqual({
      status: 500,
      body: { error: 'internal error' },
    });
    expect(log).toHaveBeenCalled();
    log.mockRestore();
  });
});
