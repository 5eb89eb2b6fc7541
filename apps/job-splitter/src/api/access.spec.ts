// @tier ci
import { type ApiOperation, type TokenScope, api as table, hasScope, parseRoute, tokenScopes } from '@das/contracts';
import { natsServer } from '@das/testing';
import request from 'supertest';
import { testApi } from '../testing/test-api.js';

interface Token {
  readonly id: string;
  readonly token: string;
}

/** The extension serves two routes, and has its own test of their access. */
const operations = Object.entries<ApiOperation>(table).filter(
  ([, { scope, http }]) => scope !== 'open' && !http?.includes('/workspace'),
);
const script = { code: { language: 'python', text: 'def map(x): return x' }, input: { range: [0, 2] } };

describe('access', () => {
  const nats = natsServer();
  const api = testApi(nats);
  const create = async (user: string, scopes: TokenScope[], validMs?: number): Promise<Token> =>
    (await api.rest.post('/v1/tokens').send({ user, scopes, validMs }).expect(201)).body as Token;
  const as = ({ token }: Token) => request.agent(api.url).auth(token, { type: 'bearer' });

  /** Sends an operation with an unknown parameter, so that its handler does not run. Returns the code of the problem. */
  async function send(http: NonNullable<ApiOperation['http']>, token: Token | undefined, job = 'j-none') {
    const { method, path, selector = '' } = parseRoute(http);
    const target = `${api.url}${path.replace('{id}', job).replace(/\{\w+\}/g, 'x')}?${selector}&unknown=1`;
    const response = await fetch(target, { method, headers: token ? { authorization: `Bearer ${token.token}` } : {} });
    const text = await response.text();
    if (method === 'HEAD')
      return response.status === 403 ? 'SCOPE_MISSING' : response.status === 400 ? '' : 'UNAUTHORIZED';
    return response.ok ? '' : (JSON.parse(text) as { code: string }).code;
  }

  it.each(tokenScopes.filter((scope) => scope !== 'join'))(
    'refuses exactly the routes outside of %s',
    async (scope) => {
      const token = await create('ann', [scope]);
      for (const [name, { http, scope: needed }] of operations) {
        if (http === undefined) continue;
        const isRefused = (await send(http, token)) === 'SCOPE_MISSING';
        expect({ name, isRefused }).toEqual({ name, isRefused: !hasScope([scope], needed as TokenScope) });
      }
    },
  );

  it('hides a job from other users, but not from operators', async () => {
    const ann = await create('ann', ['submit']);
    const bob = await create('bob', ['submit']);
    const eve = await create('eve', ['operate']);
    const submit = (token: Token) => as(token).post('/v1/jobs').set('Idempotency-Key', 'k').send(script).expect(202);
    const { id, owner } = (await submit(ann)).body as { id: string; owner: string };
    expect(owner).toBe('ann');
    expect((await as(ann).post('/v1/jobs').set('Idempotency-Key', 'k').send(script)).text).toContain(id);
    expect(api.listAudit('job.submit')).toMatchObject([{ user: 'ann', tokenId: ann.id, object: id }]);
    for (const [name, { http }] of operations)
      for (const job of http?.includes('/jobs/{id}') ? [id, 'last'] : [])
        expect({ name, send: await send(http!, bob, job) }).toEqual({ name, send: 'JOB_NOT_FOUND' });
    for (const path of [`/v1/running?job=${id}`, `/v1/live?watch=job:${id}`]) await as(bob).get(path).expect(404);
    for (const more of [{ envFrom: id, env: { A: null } }, { reuse: id }, { input: { job: id, retry: 'all' } }])
      await as(bob)
        .post('/v1/jobs')
        .send({ ...script, ...more })
        .expect(404);
    for (const path of ['/v1/jobs', '/v1/jobs?view=row'])
      expect((await as(bob).get(path).expect(200)).text).not.toContain(id);
    await as(bob).get('/v1/jobs?owner=*').expect(403);
    expect((await submit(bob)).text).not.toContain(id);
    expect((await as(ann).get('/v1/jobs/last').expect(200)).text).toContain(id);
    expect((await as(eve).get('/v1/jobs?owner=*').expect(200)).text).toContain(id);
    await as(eve).get(`/v1/jobs/${id}`).expect(200);
  });

  it.each([
    ['ann', '', 'cancelled by its owner'],
    ['ann', '?isOrphaned=true', 'cancelled because its client has ended'],
    ['eve', '?isOrphaned=true', 'cancelled by eve'],
  ])('names who has cancelled a job: %s%s', async (user, query, message) => {
    const submitted = await as(await create('ann', ['submit']))
      .post('/v1/jobs')
      .send(script);
    const { body } = await as(await create(user, ['operate'])).post(
      `/v1/jobs/${(submitted.body as { id: string }).id}/cancel${query}`,
    );
    expect(body).toMatchObject({ failure: { message } });
  });

  it.each([{ network: true }, { read: ['/srv'] }, { write: ['/srv'] }, { venv: '/srv/venv' }])(
    'needs a scope for %j',
    async (option) => {
      await as(await create('ann', ['submit']))
        .post('/v1/jobs')
        .send({ ...script, ...option })
        .expect(403);
    },
  );

  it('needs the scope operate for a priority above the default, also in a change', async () => {
    const ann = as(await create('ann', ['submit']));
    const eve = as(await create('eve', ['operate']));
    const submit = (priority: number) => ann.post('/v1/jobs').send({ ...script, priority });
    const { id } = (await submit(100).expect(202)).body as { id: string };
    await submit(101).expect(403);
    await ann.patch(`/v1/jobs/${id}`).send({ priority: 101 }).expect(403);
    await eve.patch(`/v1/jobs/${id}`).send({ priority: 101 }).expect(200);
    await ann.patch(`/v1/jobs/${id}`).send({ priority: null }).expect(200);
  });

  it('keeps a raised priority only in the retry of an operator', async () => {
    const ann = as(await create('ann', ['submit']));
    const eve = as(await create('eve', ['operate']));
    for (const [user, priority] of [
      [ann, 100],
      [eve, 500],
    ] as const) {
      const { id } = (await ann.post('/v1/jobs').send(script).expect(202)).body as { id: string };
      await eve.patch(`/v1/jobs/${id}`).send({ priority: 500 }).expect(200);
      await ann.post(`/v1/jobs/${id}/cancel`);
      await ann.post(`/v1/jobs/${id}/retry`).send({ priority: 500 }).expect(403);
      const retry = (await user.post(`/v1/jobs/${id}/retry`).send({}).expect(202)).body as { id: string };
      expect((await user.get(`/v1/jobs/${retry.id}/submission`)).body).toMatchObject({ priority });
    }
  });

  it('lets only the owner and admins run code with the variables of a job', async () => {
    const ann = as(await create('ann', ['submit']));
    const eve = as(await create('eve', ['operate']));
    const open = { ...script, input: { open: {} }, env: { A: 'secret' } };
    const { id } = (await ann.post('/v1/jobs').send(open).expect(202)).body as { id: string };
    const use = async (user: Pick<typeof ann, 'post'>, value: string | null = null) => [
      (await user.post('/v1/jobs').send({ ...script, envFrom: id, env: { A: value } })).status,
      (await user.post(`/v1/jobs/${id}/items?from=0`).type('application/x-ndjson').send('1')).status,
    ];
    expect(await use(eve)).toEqual([403, 403]);
    expect(await use(eve, 'own')).toEqual([202, 403]);
    for (const user of [ann, api.rest]) expect(await use(user)).toEqual([202, 200]);
    await eve.post(`/v1/jobs/${id}/retry`).send({}).expect(403);
  });

  it('lets only the submitting token add items to an exclusive job', async () => {
    const own = as(await create('ann', ['submit']));
    const other = as(await create('ann', ['submit']));
    const open = { ...script, input: { open: { exclusive: true } } };
    const { id } = (await own.post('/v1/jobs').send(open).expect(202)).body as { id: string };
    const add = (user: Pick<typeof own, 'post'>) =>
      user.post(`/v1/jobs/${id}/items?from=0`).type('application/x-ndjson').send('1');
    await add(other).expect(403);
    await add(own).expect(200);
  });

  it('closes a session with its token', async () => {
    const { id, token } = await create('ann', ['read']);
    const browser = request.agent(api.url);
    const signedIn = await browser
      .post('/v1/session')
      .send({ token: `${token}.${'p'.repeat(43)}` })
      .expect(200);
    const read = () => browser.get('/v1/session').set('das-session', (signedIn.body as { secret: string }).secret);
    expect((await read().expect(200)).body).toMatchObject({ user: 'ann', tokenId: id, scopes: ['read'] });
    await api.rest.delete(`/v1/tokens/${id}`).expect(200);
    expect((await read().expect(401)).text).toContain('was revoked');
  });

  it('refuses missing, expired and revoked tokens on every route, and limits their number', async () => {
    const expired = await create('old', ['admin'], 1);
    const revoked = await create('gone', ['admin']);
    await as(revoked).get('/v1/tokens').expect(200);
    await api.rest.delete(`/v1/tokens/${revoked.id}`).expect(200);
    // The clock of the fake store never advances. So the lifetime of a token begins when the node first reads the token.
    await as(expired).get('/v1/jobs');
    api.clock.advance(2);
    expect((await as(expired).get('/v1/jobs').expect(401)).text).toContain('has expired');
    for (const token of [undefined, expired, revoked])
      for (const [, { http }] of operations)
        if (http) expect(await send(http, token)).toMatch(/^(UNAUTHORIZED|TOO_MANY_REQUESTS)$/);
    await as(revoked).get('/v1/jobs').expect(429).expect('Retry-After', /^\d+$/);
    await api.rest.get('/v1/jobs').expect(200);
  });
});
