// @tier ci
import { Fault } from '@das/contracts';
import { natsServer } from '@das/testing';
import request from 'supertest';
import { restToken, testApi } from '../testing/test-api.js';

const mapJob = { code: { text: 'def map(item):\n    return item\n' }, input: { range: [0, 8] } };

describe('the requests of the web page', () => {
  const nats = natsServer();
  const api = testApi(nats);
  const signIn = (given: object) => request(api.url).post('/v1/session').send(given);
  const createTicket = (headers: Record<string, string>) => request(api.url).post('/v1/session/tickets').set(headers);

  /** Signs in, and returns the headers that the page sends afterwards. */
  async function startSession(given: object = { token: restToken }) {
    const { headers, body } = await signIn(given);
    return { cookie: headers['set-cookie']?.[0] ?? '', 'das-session': String(body.secret) };
  }
  let session: Awaited<ReturnType<typeof startSession>>;
  beforeAll(async () => {
    session = await startSession();
  });

  const get = (path: string, headers: Record<string, string> = session) => request(api.url).get(path).set(headers);
  const submit = (headers: Record<string, string>, query = '') =>
    request(api.url).post(`/v1/jobs${query}`).set(headers).send(mapJob);

  const openStream = (path: string, { cookie, 'das-session': secret } = session): Promise<Response> =>
    fetch(`${api.url}${path}&das-session=${secret}`, { headers: { cookie } });

  /** Reads a stream until it contains all of these texts. */
  async function readUntil(path: string, ...texts: string[]): Promise<string> {
    return readTexts(await openStream(path), texts);
  }
  async function readTexts(response: Response, texts: readonly string[]): Promise<string> {
    let read = '';
    for await (const chunk of response.body!) {
      read += Buffer.from(chunk).toString();
      if (texts.every((text) => read.includes(text))) break;
    }
    return read;
  }

  it('sign in with the token, or once with a ticket, and get a cookie that scripts cannot read', async () => {
    expect(session.cookie).toMatch(
      /^das_[^=]+=[^;]+; Max-Age=43\d{3}; Path=\/; Expires=.*; HttpOnly; SameSite=Strict$/,
    );
    const { body } = await get('/v1/session');
    expect(body).toMatchObject({ node: 'node-1', requests: expect.arrayContaining(['GET /v1/jobs/{id}']) });
    const { ticket } = (await createTicket({ authorization: `Bearer ${restToken}` })).body;
    expect((await signIn({ ticket: `${ticket}x` })).status).toBe(401);
    expect((await get('/v1/session', await startSession({ ticket }))).status).toBe(200);
    expect((await signIn({ ticket })).body.detail).toContain('was already used');
    expect((await signIn({ token: 'wrong' })).body).toMatchObject({ code: 'UNAUTHORIZED' });
    expect((await signIn({})).status).toBe(400);
  });

  it('get no ticket, so the page cannot pass its session to another address', async () => {
    expect((await get('/v1/session')).body).not.toHaveProperty('ticket');
    expect((await createTicket(session)).status).toBe(401);
  });

  it('need the cookie and the secret, which only a reading request may have in its address', async () => {
    const { cookie, 'das-session': secret } = session;
    for (const half of [{ cookie, 'Sec-Fetch-Site': 'same-origin' }, { 'das-session': secret }] as Record<
      string,
      string
    >[]) {
      expect((await get('/v1/session', half)).status).toBe(401);
      expect((await submit(half)).status).toBe(401);
    }
    expect((await submit({ cookie }, `?das-session=${secret}`)).status).toBe(401);
    expect((await get(`/v1/jobs?limit=1&das-session=${secret}`, { cookie })).status).toBe(200);
    expect((await submit(session)).status).toBe(202);
  });

  it('are rejected after the sign-out, which also closes their streams', async () => {
    const ended = await startSession();
    const stream = await openStream('/v1/live?watch=cluster', ended);
    const out = await request(api.url).delete('/v1/session').set(ended);
    expect(out.status).toBe(204);
    expect(out.headers['set-cookie']?.[0]).toEqual(expect.stringContaining('Max-Age=0'));
    expect((await get('/v1/session', ended)).status).toBe(401);
    expect((await get('/v1/session')).status).toBe(200);
    await expect(api.passTimeFor(stream.text())).rejects.toThrow('terminated');
  });

  it('learn that a restart has ended their session', async () => {
    const { body } = await get('/v1/session', { ...session, cookie: session.cookie.replace(/=.{8}/, '=earlier-') });
    expect(body).toMatchObject({
      detail: expect.stringContaining('has restarted'),
      hint: expect.stringContaining('same token'),
    });
  });

  it('preview an input as rows for a script, and as lines for a command that names no column', async () => {
    const preview = async (spec: object) => {
      const file = Buffer.from(`a,b\n${'1,2\n'.repeat(9)}`);
      const form = request(api.url).post('/v1/inputs/preview').set(session).field('spec', JSON.stringify(spec));
      return (await form.attach('input', file, 'x.csv')).body;
    };
    const command = (word: string) => ({ command: { run: 'words', words: ['echo', word] } });
    const rows = { items: Array(5).fill('{"a":"1","b":"2"}'), input: 'rows of x.csv (a, b)' };
    expect(await preview({})).toEqual(rows);
    expect(await preview(command('{b}'))).toEqual(rows);
    expect((await preview(command('{}'))).items[0]).toBe('"a,b"');
    expect(await preview({ input: { range: [0, 1] } })).toMatchObject({ code: 'INPUT_MISSING' });
  });

  it('get responses that pages of other origins cannot include', async () => {
    for (const { headers } of [await get('/v1/jobs'), await get('/v1/jobs', {})])
      expect(headers).toMatchObject({
        'cross-origin-resource-policy': 'same-origin',
        'x-content-type-options': 'nosniff',
      });
  });

  it('get the page without a session, with a policy that permits only its own files', async () => {
    const { status, headers, text, body } = await request(api.url).get('/');
    // The page exists only after its build, which the tests of this project do not need.
    if (status === 404) return expect(body.hint).toContain('npm run build');
    const [, nonce] = /'nonce-([\w-]+)'/.exec(headers['content-security-policy'] ?? '') ?? [];
    expect(headers['content-security-policy']).toContain("default-src 'none'; script-src 'self'");
    expect(headers['cache-control']).toBe('no-store');
    expect(text.includes(`nonce="${nonce}"`)).toBe(true);
    const [, asset] = /src="\.(\/assets\/[^"]+\.js)"/.exec(text) ?? [];
    const script = await request(api.url).get(asset!);
    expect(script.headers).toMatchObject({
      'content-encoding': 'gzip',
      'cache-control': expect.stringMatching(/immutable/),
    });
    expect((await request(api.url).get('/assets/..%2Findex.html')).status).not.toBe(200);
    expect((await request(api.url).get('/assets/none.js')).status).toBe(404);
  });

  it('stream the cluster, its changes and the jobs', async () => {
    const text = await readUntil('/v1/live?watch=cluster,jobs', 'event: cluster', 'event: change', 'event: jobs');
    expect(text).toContain('"slots":{"all":3,"busy":1}');
    expect(text).toContain('"what":"node-1 joined"');
    expect((await get('/v1/live?watch=weather')).body).toMatchObject({ code: 'REQUEST_INVALID', field: 'watch' });
  });

  it('report that the database does not respond', async () => {
    api.store.fault = new Fault('STORE_UNAVAILABLE', 'away');
    expect(await api.passTimeFor(readUntil('/v1/live?watch=cluster', '"isStoreAway":true'))).toContain(
      'event: cluster',
    );
    api.store.fault = undefined;
  });

  it('list rows, totals and the history of the slots', async () => {
    const { body } = await get('/v1/jobs?view=row&state=waiting,running&limit=5');
    expect(body.rows[0]).toMatchObject({
      name: 'job.py',
      state: 'waiting',
      items: 8,
      summary: 'Its next items start soon',
    });
    expect((await get('/v1/jobs?view=row&state=odd')).body).toMatchObject({ code: 'REQUEST_INVALID', field: 'state' });
    expect((await get('/v1/jobs/summary?hours=24')).body.counts).toMatchObject({ running: 0, succeeded: 0 });
    expect((await get('/v1/history?minutes=180')).body).toMatchObject({ stepMs: 24_000, jobs: [{ name: 'j-gone' }] });
    expect((await get('/v1/history?minutes=16')).status).toBe(400);
  });

  it('report that the message bus is unavailable, and its return', async () => {
    const response = await openStream('/v1/live?watch=cluster');
    await nats().restart();
    expect(await readTexts(response, ['event: here\ndata: {"isBusAway":true}', 'event: here\ndata: {}'])).toBeDefined();
  });
});
