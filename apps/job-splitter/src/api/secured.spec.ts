import { join } from 'node:path';
import {
  type ApiOperation,
  Fault,
  type Problem,
  api as table,
  drainNode,
  expelNode,
  hasScope,
  issueCredential,
  revokeTokenKey,
  tokenScopes,
} from '@das/contracts';
import { writeCredential } from '@das/platform';
import { natsServer } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import request from 'supertest';
import type { z } from 'zod';
import { type TestApi, startTestApi } from '../testing/test-api.js';

const natsKey = 'U'.padEnd(56, 'A');
const script = { code: { language: 'python', text: 'def map(x): return x' }, input: { range: [0, 2] } };
/** The bus validates a message before the guard sees it, so each required field gets the first of these values that it accepts. */
const samples = ['a', 'a.py', 1, [], 'a'.repeat(64), ['a'.repeat(64)], 'use', Buffer.alloc(32).toString('base64')];
const special: Record<string, object> = { 'jobs.submit': script, 'scripts.inspect': { filename: 'a.py', text: '' } };
const messages = Object.values<ApiOperation>(table).flatMap(({ bus, scope, request }) => {
  if (bus === undefined || scope === 'open') return [];
  const fields = Object.entries((request as z.ZodObject<Record<string, z.ZodType>>).shape).map(
    ([name, field]) => [name, [undefined, ...samples].find((value) => field.safeParse(value).success)] as const,
  );
  return [{ bus, scope, body: { ...Object.fromEntries(fields), ...special[bus.name] } }];
});

describe('the API of a node with a credential', () => {
  const nats = natsServer();
  let api: TestApi;
  beforeAll(async () => {
    const file = join(createTestFolder(), 'node-1.json');
    const keys = { ca: '', natsSeed: '', natsJwt: '', variablesKey: 'k' };
    await writeCredential(file, { name: 'node-1', role: 'authority', issuedAt: 0, expiresAt: 2 ** 45, ...keys });
    api = await startTestApi(nats(), { DAS_CREDENTIAL_FILE: file, DAS_TLS: 'off' });
  });
  afterAll(() => api?.close());

  /** Expects that each message is refused with this code. */
  async function expectRefused(chosen: typeof messages, sender: string, code: string, job = 'j-none') {
    const replies = chosen.map(async ({ bus, body }) => {
      const problem = await api.ask<Problem>(`${bus.subject}.${sender}`, 'job' in body ? { ...body, job } : body);
      return problem.code === code ? [] : `${bus.name}: ${JSON.stringify(problem)}`;
    });
    expect((await Promise.all(replies)).flat()).toEqual([]);
  }

  it.each(tokenScopes.filter((scope) => scope !== 'join'))('refuses the messages outside of %s', async (scope) => {
    const outside = messages.filter(({ scope: needed }) => !hasScope([scope], needed));
    await expectRefused(outside, (await api.createUser('ann', [scope])).id, 'SCOPE_MISSING');
  });

  it('refuses all messages of unknown, expired and revoked tokens', async () => {
    const expired = await api.createUser('old', ['admin'], { validMs: 1 });
    const revoked = await api.createUser('gone', ['admin']);
    await api.rest.delete(`/v1/tokens/${revoked.id}`).expect(200);
    // The revocation has emptied the cache, so the time of the store decides.
    api.store.clock.advance(2);
    for (const sender of ['me', 'abcdefghij', expired.id, revoked.id])
      await expectRefused(messages, sender, 'UNAUTHORIZED');
  });

  it('hides a job from the messages of other users', async () => {
    const ann = await api.createUser('ann', ['submit']);
    const bob = await api.createUser('bob', ['submit']);
    const { id } = (await ann.rest.post('/v1/jobs').send(script).expect(202)).body as { id: string };
    const aboutJob = messages.filter(({ body }) => 'job' in body);
    await expectRefused(aboutJob, bob.id, 'JOB_NOT_FOUND', id);
    expect(await api.ask(`${table.getJob.bus.subject}.${ann.id}`, { job: id })).toMatchObject({ id, owner: 'ann' });
  });

  it('revokes the NATS key of a token, and closes its streams', async () => {
    const revoked: unknown[] = [];
    await api.bus.handle(revokeTokenKey, async (body) => (revoked.push(body), {}));
    const { id, token } = await api.createUser('ann', ['read'], { natsKey });
    const stream = await fetch(`${api.url}/v1/live?watch=jobs`, { headers: { authorization: `Bearer ${token}` } });
    await api.rest.delete(`/v1/tokens/${id}`).expect(200);
    expect({ status: stream.status, revoked }).toEqual({ status: 200, revoked: [{ id }] });
    await expect(api.passTimeFor(stream.text())).rejects.toMatchObject({ message: 'terminated' });
  });

  it('names the user who drains or removes a node', async () => {
    await api.bus.handle(drainNode, async (body) => body);
    await api.bus.handle(expelNode, async () => ({ role: 'worker' as const, isRevoked: true }));
    const { id, rest } = await api.createUser('eve', ['admin']);
    await api.ask(`${table.drainNode.bus.subject}.${id}`, { node: 'node-1' });
    await api.passTimeFor(rest.delete('/v1/nodes/node-2'));
    for (const action of ['node.drain', 'node.remove'])
      expect(api.listAudit(action)).toMatchObject([{ user: 'eve', tokenId: id }]);
  });

  it('reports a missing authority, and counts invalid invitations as failed logins', async () => {
    const body = { invitation: 'x', name: 'far', version: '0.1.0', clock: 0, natsKey, certificateRequest: '' };
    const permit = { slots: 1, labels: {} };
    const send = () =>
      request(api.url)
        .post('/v1/nodes/join')
        .send({ ...body, permit });
    let fault = new Fault('SERVICE_UNAVAILABLE', 'no reply');
    await api.bus.handle(issueCredential, () => Promise.reject(fault));
    expect((await api.passTimeFor(send().expect(503))).body).toMatchObject({ code: 'AUTHORITY_UNAVAILABLE' });
    fault = new Fault('INVITATION_INVALID', 'unknown');
    for (let failures = 0; failures < 20; failures += 1) await send().expect(401);
    await send().expect(429).expect('Retry-After', /^\d+$/);
    expect(api.listAudit('login.check')).toHaveLength(1);
  });
});
