import { createNatsKeys } from '@das/authority';
import { Fault, type NodeCredential, registerNode } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, until } from '@das/testing';
import { Registration } from './registration.js';

const { natsSeed, natsKey } = createNatsKeys();

function start(role: NodeCredential['role'], ...faults: Fault[]) {
  const request = jest.fn().mockResolvedValue({});
  for (const fault of faults) request.mockRejectedValueOnce(fault);
  const [clock, log] = [new FakeClock(), { error: jest.fn() }];
  const file = { current: { role, natsSeed } as NodeCredential };
  const registration = new Registration({ node: parseNodeId('node-6'), request }, clock, log, file);
  registration.onModuleInit();
  return { registration, request, clock, log };
}

it('registers a node with the authority as soon as a store replies', async () => {
  const [joined, { request, clock, log }] = [
    start('control'),
    start('authority', new Fault('STORE_UNAVAILABLE', 'down')),
  ];
  await until(() => (clock.advance(250), request.mock.calls.length === 2));
  expect(request).toHaveBeenLastCalledWith(registerNode, { name: 'node-6', role: 'authority', natsKey });
  expect(log.error).not.toHaveBeenCalled();
  expect(joined.request).not.toHaveBeenCalled();
});

it('logs a refusal, unless the node stops', async () => {
  const refusal = new Fault('NODE_NAME_TAKEN', 'the name is taken');
  const [stopped, { log }] = [start('authority', refusal), start('authority', refusal)];
  stopped.registration.onModuleDestroy();
  await until(() => log.error.mock.calls.length > 0);
  expect(log.error).toHaveBeenCalledWith({}, expect.stringContaining('the name is taken'));
  expect(stopped.log.error).not.toHaveBeenCalled();
});
