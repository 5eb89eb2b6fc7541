import { api } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { ClusterClient } from './cluster-client.js';
import { callAfterSilence, responseTimeoutMs } from './node-watch.js';

it('reads the response that has arrived while the process was suspended', async () => {
  const clock = new FakeClock();
  const timers = jest.spyOn(clock, 'callAfter');
  const client = new ClusterClient({ urls: ['http://a'], token: 't' }, clock);
  jest.spyOn(client, 'request').mockImplementation(async (_, { signal }) => {
    // After a suspension, all timers are overdue, and fire before any input is read.
    for (const [, fire] of timers.mock.calls.splice(0)) fire();
    signal?.throwIfAborted();
    return new Response('{}');
  });
  expect(await client.call(api.listNodes, {})).toEqual({});
});

it('reports silence on time, and can be cancelled until then', () => {
  const clock = new FakeClock();
  const fire = jest.fn();
  callAfterSilence(clock, responseTimeoutMs, fire);
  const cancel = callAfterSilence(clock, responseTimeoutMs, fire);
  clock.advance(responseTimeoutMs - 1);
  cancel();
  clock.advance(1);
  expect(fire).toHaveBeenCalledTimes(1);
});
