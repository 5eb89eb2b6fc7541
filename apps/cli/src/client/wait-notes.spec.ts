import { FakeClock } from '@das/testing';
import { explainAfterMs, withWaitNotes } from './wait-notes.js';

it('asks the cluster for a reason only in rounds without progress', async () => {
  const [clock, advances] = [new FakeClock(), [true, false, true]];
  const request = jest.fn(() => Promise.reject(new Error('refused')));
  const client = { clock, current: 'http://a', headers: {}, note: jest.fn(), request, retryUntil: jest.fn() };
  void withWaitNotes({ client, hasAdvanced: () => advances.shift()! }, new Promise(() => undefined));
  for (let round = 0; round < 3; round += 1) await clock.advanceAsync(explainAfterMs);
  expect([request.mock.calls.length, advances]).toEqual([1, []]);
});
