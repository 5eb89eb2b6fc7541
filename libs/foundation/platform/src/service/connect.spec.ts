import type { NatsMessageBus } from '@das/messaging';
import type { CredentialFile } from '../credentials/credential-file.js';
import { watchRefusals } from './connect.js';

const repeat = (count: number, message: string) =>
  Array<object>(count).fill({ type: 'error', error: new Error(message) });
const refuse = (count: number) => repeat(count, 'Authorization Violation');

it.each([
  ['refusals in a row', 'worker', refuse(9), 1],
  ['refusals with a connection between them', 'worker', [...refuse(4), { type: 'reconnect' }, ...refuse(4)], 0],
  ['timeouts', 'worker', repeat(9, 'Authentication Timeout'), 0],
  ['refusals in a row', 'authority', refuse(9), 0],
])('decides after %s whether a %s was removed', async (_, role, statuses, calls) => {
  const bus = { connection: { status: () => statuses } } as unknown as NatsMessageBus;
  const errors: Error[] = [];
  await watchRefusals(bus, 'nats://x', { current: { name: 'far', role } } as CredentialFile, (error) =>
    errors.push(error),
  );
  expect(errors).toHaveLength(calls);
});
