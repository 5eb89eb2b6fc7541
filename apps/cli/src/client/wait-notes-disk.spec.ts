// @isolated It replaces a module.
import { FakeClock } from '@das/testing';
import { explainAfterMs, withWaitNotes } from './wait-notes.js';

jest.mock('@das/supervisor', () => ({ checkDiskSpace: async () => 'full' }));

it('blames a full disk, and not the leader that it has stopped', async () => {
  const annotations = [{ code: 'outage', component: 'leader', quote: 'no election' }];
  const request = jest
    .fn()
    .mockResolvedValue({ text: async () => JSON.stringify({ reasons: ['leader'], annotations }) });
  const endpoint = { home: { path: '/home/ada/.das' } } as never;
  const client = {
    clock: new FakeClock(),
    current: 'http://a',
    headers: {},
    note: jest.fn(),
    request,
    retryUntil: jest.fn(),
    endpoint,
  };
  void withWaitNotes({ client }, new Promise(() => undefined));
  for (let round = 0; round < 2; round += 1) await client.clock.advanceAsync(explainAfterMs);
  expect(client.note.mock.calls).toEqual([[expect.stringContaining('The disk of /home/ada/.das is full')]]);
});
