import { natsServer } from '@das/testing';
import { asText, testApi } from '../testing/test-api.js';

const api = testApi(natsServer());

async function list(change: object): Promise<[view: unknown, lines: unknown[]]> {
  const submission = { code: { text: 'def map(item): return item\n' }, input: { range: [1_000, 2_000] } };
  const { id } = (await api.rest.post('/v1/jobs').send(submission)).body;
  Object.assign(api.store.job(id), change);
  const text: string = (await api.rest.get(`/v1/jobs/${id}/repeats`).buffer(true).parse(asText)).body;
  const lines = text.split('\n').slice(0, -1);
  return [(await api.rest.get(`/v1/jobs/${id}`)).body.repeated, lines.map((line) => JSON.parse(line))];
}

it('shows nothing for a job without repeats', async () => {
  expect(await list({})).toEqual([undefined, []]);
});

it('lists each repeated item with its input across pages, and then the steps', async () => {
  const repeats = [
    { kind: 'gather', from: 0, to: 1, cause: 'lost' },
    { kind: 'map', from: 100, to: 550, cause: 'lost' },
    { kind: 'map', from: 7, to: 8, cause: 'retry' },
  ];
  const repeated = { byCause: { retry: 1, lost: 450 }, steps: 1 };
  const lost = Array.from({ length: 450 }, (_, at) => ({ item: 100 + at, input: 1_100 + at, cause: 'lost' }));
  expect(await list({ repeats, repeated })).toEqual([
    { ...repeated, items: 451, isUpperBound: true },
    [{ item: 7, input: 1_007, cause: 'retry' }, ...lost, { step: 'gather', cause: 'lost' }],
  ]);
});
