import { type JobView } from '@das/contracts';
import { natsServer } from '@das/testing';
import { testApi } from '../testing/test-api.js';

const map = { code: { text: 'def map(item): return item' }, input: { range: [0, 2] } };

describe('the checks of a submission', () => {
  const api = testApi(natsServer());
  const post = (path: string, body: object) => api.rest.post(path).send(body);

  async function endJob(submission: object): Promise<string> {
    const { id } = (await post('/v1/jobs', submission)).body as JobView;
    await api.rest.post(`/v1/jobs/${id}/cancel`);
    return id;
  }

  it.each([
    ['large parameters', { params: { a: 'x'.repeat(2_096_252) } }, { field: 'params' }],
    ['a label that no node has', { placement: { gpu: [] } }, { detail: expect.stringContaining('gpu') }],
    ['an unknown field', { limits: { memory: 1 } }, { field: 'limits.memory' }],
    ['an option without effect', { buckets: 3 }, { field: 'buckets', hint: expect.stringContaining('a new job') }],
  ])('refuse a retry with %s', async (_, changes, problem) => {
    expect((await post(`/v1/jobs/${await endJob(map)}/retry`, changes)).body).toMatchObject(problem);
    expect((await api.rest.get('/v1/jobs')).status).toBe(200);
  });

  it('let a retry keep the options that it does not change', async () => {
    const job = await endJob({ ...map, retries: 7, priority: 5, limits: { cpuMs: 1_000, wallMs: 100 } });
    const { id } = await api.ask<JobView>('das.v1.jobs.retry.me', { job, limits: { wallMs: 200 } });
    expect((await api.rest.get(`/v1/jobs/${id}/submission`)).body).toMatchObject({
      retries: 7,
      priority: 5,
      limits: { cpuMs: 1_000, wallMs: 200 },
    });
  });

  it('let a retry keep the local paths of a job only for its owner', async () => {
    const origin = { client: '0@admin-laptop', output: '/usr/local/bin/ls', sources: [] };
    const { token } = (await post('/v1/tokens', { user: 'eve' })).body as { token: string };
    const foreign = (await post('/v1/jobs', { ...map, origin }).auth(token, { type: 'bearer' })).body as JobView;
    await api.rest.post(`/v1/jobs/${foreign.id}/cancel`);
    const retry = async (job: string): Promise<unknown> => {
      const { id } = (await post(`/v1/jobs/${job}/retry`, {})).body as JobView;
      return (await api.rest.get(`/v1/jobs/${id}/submission`).expect(200)).body;
    };
    expect(await retry(await endJob({ ...map, origin }))).toMatchObject({ origin });
    expect(await retry(foreign.id)).not.toHaveProperty('origin');
  });

  const once = { command: { words: ['true'], once: true } };
  const main = { code: { text: 'def main(params): pass' } };
  const command = { ...map, code: { language: 'command', text: 'cat' } };
  it.each([
    ['retries', { ...once, retries: 2 }],
    ['limits.logBytes', { ...once, limits: { logBytes: 1 } }],
    ['command.results', { command: { ...once.command, results: 'json' } }],
    ['command.graceMs', { ...command, command: { graceMs: 1 } }],
    ['command.items', { ...command, command: { items: 'json' }, input: { files: [{ name: 'a', text: '' }] } }],
    ['strictJson', { ...command, strictJson: true }],
    ['tolerate', { ...main, tolerate: 1 }],
    ['itemsPerPart', { ...main, itemsPerPart: 1 }],
    ['limits.outputFileBytes', { ...command, limits: { outputFileBytes: 1 } }],
    ['retires', { ...map, retires: 1 }],
    ['job', { ...map, job: 'j-1' }],
  ])('refuse %s over REST and NATS if it would have no effect', async (field, submission) => {
    const problems = [(await post('/v1/jobs', submission)).body, await api.ask('das.v1.jobs.submit.me', submission)];
    expect(problems).toMatchObject([{ field }, { field }]);
  });
});
