import { FakeClock } from '@das/testing';
import { explainAfterMs, withWaitNotes } from './wait-notes.js';

it('asks the cluster for a reason only in rounds without progress', async () => {
  const clock = new FakeClock();
  const advances = [true, false, true];
  const request = jest.fn(() => Promise.reject(new Error('refused')));
  const client = { clock, current: 'http://a', headers: {}, note: jest.fn(), request, retryUntil: jest.fn() };
  void withWaitNotes({ client, hasAdvanced: () => advances.shift()! }, new Promise(() => undefined));
  for (let round = 0; round < 3; round += 1) await clock.advanceAsync(explainAfterMs);
  expect({ calls: request.mock.calls.length, advances }).toEqual({ calls: 1, advances: [] });
});

it.each([
  ['http://127.0.0.1', 100, 'This machine is overloaded'],
  ['http://127.0.0.1', 1, 'The database is unavailable'],
  ['http://far', 100, 'The database is unavailable'],
])('explains a late database at %s under a load of %d: %s', async (current, load, text) => {
  const annotations = [{ code: 'outage', component: 'store', quote: 'no reply' }];
  const request = jest
    .fn()
    .mockResolvedValue({ text: async () => JSON.stringify({ reasons: ['store: no reply'], annotations }) });
  const client = { clock: new FakeClock(), current, headers: {}, note: jest.fn(), request, retryUntil: jest.fn() };
  void withWaitNotes({ client, readLoad: () => load }, new Promise(() => undefined));
  for (let round = 0; round < 2; round += 1) await client.clock.advanceAsync(explainAfterMs);
  expect(client.note.mock.calls).toEqual([[expect.stringContaining(text)]]);
});
