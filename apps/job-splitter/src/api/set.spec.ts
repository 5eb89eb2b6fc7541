import { natsServer } from '@das/testing';
import { testApi } from '../testing/test-api.js';

const mapJob = { code: { text: 'def map(item):\n    return item\n' }, input: { range: [0, 8] } };
const command = { ...mapJob, code: { language: 'command', text: 'cat' } };

describe('PATCH /v1/jobs/{id}', () => {
  const api = testApi(natsServer());
  const submit = async (job: object): Promise<string> => (await api.rest.post('/v1/jobs').send(job)).body.id;
  const patch = (id: string, changes: object) => api.rest.patch(`/v1/jobs/${id}`).send(changes);

  it('shows a pause at once, and gives retries and clones the new options without the pause', async () => {
    const id = await submit({ ...mapJob, concurrency: 2, rate: '1/s' });
    const { body } = await patch(id, { priority: 200, concurrency: 0, rate: null });
    expect({ options: body.options, waiting: body.waiting }).toEqual({
      options: { priority: 200, concurrency: 2, tolerate: 0 },
      waiting: { code: 'paused', text: `It is paused; das job resume ${id} continues it.` },
    });
    const submission = (await api.rest.get(`/v1/jobs/${id}/submission`)).body;
    const clone = (await api.rest.get(`/v1/jobs/${await submit(submission)}`)).body;
    expect(clone.options).toEqual(body.options);
    expect(clone.waiting?.code === 'paused').toBe(false);
  });

  it.each([
    [{}, mapJob, 'changes no option'],
    [{ priority: 1_001 }, mapJob, 'priority'],
    [{ retries: 1 }, mapJob, 'retries'],
    [{ concurrency: 0 }, { code: { text: 'def main(params): pass' } }, 'only to jobs with items'],
    [{ rate: '5/s' }, command, 'reads many items'],
  ])('refuses %j', async (changes, job, detail) => {
    const { status, body } = await patch(await submit(job), changes);
    expect({ status, detail: body.detail }).toEqual({ status: 400, detail: expect.stringContaining(detail) });
  });

  it('refuses a deadline that has passed', async () => {
    const id = await submit(mapJob);
    Object.assign(api.store.job(id), { createdAt: 0 });
    expect((await patch(id, { deadlineMs: 60_000 })).body.detail).toContain('counts from the submission');
  });

  it.each([['succeeded', 'JOB_ENDED']] as const)('refuses a job in the state %s', async (state, code) => {
    const id = await submit(mapJob);
    api.store.job(id).state = state;
    expect((await patch(id, { priority: 1 })).body).toMatchObject({ status: 409, code });
  });
});
