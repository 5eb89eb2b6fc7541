import { testApi } from '@das/app-job-splitter/testing';
import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import { type JobView, workspaceKeyHeader } from '@das/contracts';
import { natsServer } from '@das/testing';
import { WorkspaceApiModule } from './index.js';

const map = { code: { text: 'def map(item): return item' }, input: { range: [0, 2] } };
const key = '1f'.repeat(32);
const newKey = '2e'.repeat(32);
const toId = (text: string): string => createHash('sha256').update(text).digest('hex');
const missing = { code: 'WORKSPACE_KEY_MISSING' };

describe('a workspace job', () => {
  const api = testApi(natsServer(), [WorkspaceApiModule]);
  const post = (path: string, body: object | string, given?: string, { rest }: Pick<typeof api, 'rest'> = api) =>
    rest
      .post(path)
      .set(given === undefined ? {} : { [workspaceKeyHeader]: given })
      .send(body);
  const submit = async (body: object, given?: string) => (await post('/v1/jobs', body, given)).body as JobView;

  async function endJob(body: object, given?: string): Promise<string> {
    const { id } = await submit(body, given);
    await api.rest.post(`/v1/jobs/${id}/cancel`).expect(200);
    return id;
  }

  it('is the default of clients, unless the policy says otherwise', async () => {
    const read = async (): Promise<unknown> => (await api.rest.get('/v1/job-defaults')).body;
    expect(await read()).toEqual({ sandbox: false, user: 'admin', cluster: expect.stringMatching(/^[\da-f]{64}$/) });
    api.store.policies = { sandbox: 'on' };
    expect(await read()).toMatchObject({ sandbox: true });
  });

  it('has only the hash of its key, and its submission has not even that', async () => {
    const { id, workspace } = await submit({ ...map, ownNodes: ['node-1'] }, key);
    expect(workspace).toBe(toId(key));
    expect(api.store.job(id).spec.workspace).toMatchObject({ id: toId(key), ownNodes: ['node-1'] });
    expect(inspect([api.store.jobs, api.listAudit('job.submit')], { depth: null })).not.toContain(key);
    expect((await api.rest.get(`/v1/jobs/${id}/submission`)).text).not.toMatch(new RegExp(`${toId(key)}|node-1`));
  });

  it.each([`${key}0`, key.toUpperCase(), ''])('refuses the key %j without repeating it', async (wrong) => {
    const { body, text } = await post('/v1/jobs', map, wrong);
    expect(body).toMatchObject({ status: 400, field: workspaceKeyHeader });
    expect(text.toLowerCase()).not.toContain('1f1f');
  });

  it('cannot be claimed in the body, with the hash that every reader sees', async () => {
    const body = { ...map, workspace: { id: toId(key) } };
    const problems = [await submit(body), await api.ask('das.v1.jobs.submit.me', body)];
    expect(problems).toMatchObject([{ field: 'workspace' }, { field: 'workspace' }]);
  });

  it('shares its Idempotency-Key with no other workspace', async () => {
    const send = async (given?: string) => (await post('/v1/jobs', map, given).set('Idempotency-Key', 'k')).body;
    const { id } = await send(key);
    const reused = { code: 'IDEMPOTENCY_KEY_REUSED' };
    expect(await send(key)).toMatchObject({ id });
    expect(await send(newKey)).toMatchObject(reused);
    expect(await send()).toMatchObject(reused);
  });

  it('shares its Idempotency-Key with a workspace of the same name', async () => {
    const send = async (workspaceName: string, given: string) =>
      (await post('/v1/jobs', { ...map, workspaceName }, given).set('Idempotency-Key', 'named')).body;
    const { id } = await send('/srv/shop', key);
    expect(await send('/srv/shop', newKey)).toMatchObject({ id });
    expect(await send('/srv/blog', newKey)).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
  });

  it('needs no scope for the network and for folders', async () => {
    const user = await api.createUser('eve', ['submit']);
    const body = { ...map, network: true, read: ['/data'] };
    await post('/v1/jobs', body, key, user).expect(202);
    await post('/v1/jobs', body, undefined, user).expect(403);
  });

  it('refuses options and files that need a sandbox', async () => {
    expect(await submit({ ...map, env: { A: '1' } }, key)).toMatchObject({ field: 'env' });
    expect(await submit({ ...map, input: { files: [{ name: 'a', text: '' }] } }, key)).toMatchObject({
      field: 'input',
    });
  });

  it('runs again only with a new key', async () => {
    const job = await endJob(map, key);
    const refused = [
      (await post(`/v1/jobs/${job}/retry`, {})).body,
      await api.ask('das.v1.jobs.retry.me', { job }),
      await submit({ ...map, input: { job, retry: 'all' } }),
    ];
    expect(refused).toMatchObject(Array(3).fill({ ...missing, hint: expect.stringContaining(`das retry ${job}`) }));
    expect((await post(`/v1/jobs/${job}/retry`, {}, newKey)).body).toMatchObject({ workspace: toId(newKey) });
  });

  const command = { ...map, command: { words: ['true'] }, code: undefined };
  it.each([
    ['a command', command, 0],
    ['a command with --retries', { ...command, retries: 1 }, 1],
    ['a script', map, 0],
  ])('and its retry have the same retries: %s', async (_, body, retries) => {
    const job = await endJob(body, key);
    const { id } = (await post(`/v1/jobs/${job}/retry`, {}, newKey)).body as JobView;
    expect([job, id].map((one) => api.store.job(one).spec.options.retries)).toEqual([retries, retries]);
  });

  it('has no file to download', async () => {
    const { body } = await api.rest.get(`/v1/jobs/${await endJob(map, key)}/files/a.txt`);
    expect(body).toMatchObject({ code: 'NOT_FOUND', hint: expect.stringContaining('where its items wrote them') });
  });

  it('shares no items, results or variables with a sandbox job', async () => {
    const workspaceJob = await endJob(map, key);
    const sandboxed = await endJob({ ...map, name: 'other' });
    const differs = { detail: expect.stringContaining('differs in --sandbox') };
    expect((await post(`/v1/jobs/${sandboxed}/retry`, {}, newKey)).body).toMatchObject({ field: workspaceKeyHeader });
    expect(await submit({ ...map, reuse: workspaceJob })).toMatchObject(differs);
    expect(await submit({ ...map, reuse: sandboxed }, newKey)).toMatchObject(differs);
    expect(await submit({ ...map, envFrom: workspaceJob })).toMatchObject({ field: 'envFrom' });
  });

  it('accepts items only with its own key, also from an admin', async () => {
    const { id: job } = await submit({ ...map, input: { open: {} } }, key);
    const add = async (given?: string): Promise<unknown> =>
      (await post(`/v1/jobs/${job}/items?from=0`, '1\n', given).type('application/x-ndjson')).body;
    const overNats = await api.ask('das.v1.jobs.add.me', { job, from: 0, items: [1] });
    expect([await add(), await add(newKey), await add(toId(key)), overNats]).toMatchObject(Array(4).fill(missing));
    expect(await add(key)).toEqual({ items: 1 });
  });
});
