import { natsServer } from '@das/testing';
import { testApi } from '../testing/test-api.js';

const text = 'def map(item):\n    return item\n';

describe('the requests that help to write a script', () => {
  const nats = natsServer();
  const api = testApi(nats);
  const get = (path: string) => api.rest.get(path);
  const post = (path: string, body: object) => api.rest.post(path).send(body);

  it('return the functions of a script, or its syntax error', async () => {
    const inspect = (script: object) => post('/v1/scripts/inspect', { filename: 'a.py', ...script });
    expect((await inspect({ text })).body).toMatchObject({ functions: { map: true, split: false } });
    const { status, body } = await inspect({ text: 'x = 1\ndef map(:' });
    expect({ status, body }).toEqual({ status: 200, body: { fault: expect.objectContaining({ line: 2, column: 9 }) } });
    expect((await inspect({})).body).toMatchObject({ code: 'REQUEST_INVALID', field: 'text' });
  });

  it('return the submission of a job, so that a client can submit it again', async () => {
    const given = {
      name: 'score',
      code: { language: 'python', filename: 'score.py', text },
      input: { range: [3, 9] },
      params: { n: 1 },
      tolerate: '12.5%',
      priority: 7,
      network: true,
    };
    const { body: job } = await post('/v1/jobs', given);
    const { body: submission } = await get(`/v1/jobs/${job.id}/submission`);
    expect(submission).toMatchObject({ ...given, retries: 0 });
    expect((await post('/v1/jobs', submission)).status).toBe(202);
  });

  it('return the items of a job', async () => {
    const list = async (input: object) => {
      const { body } = await post('/v1/jobs', { code: { text }, input });
      return (await get(`/v1/jobs/${body.id}/items?from=1&limit=2`)).text;
    };
    expect(await list({ items: ['a', { b: 1 }] })).toBe('{"b":1}\n');
    expect(await list({ range: [5, 9] })).toBe('6\n7\n');
  });

  it('return large items in pages over NATS, and all at once over REST', async () => {
    const lines = ['a', 'b', 'c', 'd', 'e'].map((letter) => `"${letter.repeat(800_000)}"\n`);
    const { body: job } = await api.rest
      .post('/v1/jobs')
      .field('spec', JSON.stringify({ code: { text }, input: { format: 'ndjson' } }))
      .attach('input', Buffer.from(lines.join('')), 'items.ndjson');
    const shorten = (items: string) => items.replace(/[a-e]{9,}/g, (letters) => `${letters[0]} × ${letters.length}`);
    let received = '';
    let cursor = undefined as string | undefined;
    do {
      const payload = Buffer.from(JSON.stringify({ job: job.id, from: 1, limit: 3, cursor }));
      const reply = await api.plain.request(
        { subject: 'das.v1.jobs.items.me', envelope: {}, payload },
        { timeoutMs: 60_000 },
      );
      received += Buffer.from(reply.payload).toString();
      cursor = reply.headers?.['das-next'];
    } while (cursor !== undefined);
    const expected = shorten(lines.slice(1, 4).join(''));
    expect(shorten(received)).toBe(expected);
    expect(shorten((await get(`/v1/jobs/${job.id}/items?from=1&limit=3`)).text)).toBe(expected);
  });
});
