import { createNatsKeys } from '@das/authority';
import { Fault, type NodeCredential, registerNode, reportEveryMs } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, until } from '@das/testing';
import { RegistrationService } from './registration.service.js';

const { natsSeed, natsKey } = createNatsKeys();

function start(role: NodeCredential['role'], ...faults: Fault[]) {
  const request = jest.fn().mockResolvedValue({ body: { isListed: true } });
  for (const fault of faults) request.mockRejectedValueOnce(fault);
  const clock = new FakeClock();
  const log = { error: jest.fn() };
  const file = { current: { role, natsSeed } as NodeCredential };
  const registration = new RegistrationService({ node: parseNodeId('node-6'), request }, clock, log, file);
  registration.onModuleInit();
  return { registration, request, clock, log };
}

it('registers a node with the authority as soon as a store replies', async () => {
  const joined = start('control');
  const { request, clock, log } = start('authority', new Fault('STORE_UNAVAILABLE', 'down'));
  await until(() => (clock.advance(250), request.mock.calls.length === 3));
  expect(request).toHaveBeenNthCalledWith(2, registerNode, { name: 'node-6', role: 'authority', natsKey });
  expect(log.error).not.toHaveBeenCalled();
  expect(joined.request).not.toHaveBeenCalledWith(registerNode, expect.anything());
});

it('logs a refusal, unless the node stops', async () => {
  const refusal = new Fault('NODE_NAME_TAKEN', 'the name is taken');
  const stopped = start('authority', refusal);
  const { log } = start('authority', refusal);
  await stopped.registration.onModuleDestroy();
  await until(() => log.error.mock.calls.length > 0);
  expect(log.error).toHaveBeenCalledWith({}, expect.stringContaining('the name is taken'));
  expect(stopped.log.error).not.toHaveBeenCalled();
});

it('reports at the start, after a change, once a minute, and at the stop', async () => {
  const { registration, request, clock } = start('worker');
  for (const ms of [1, 1, reportEveryMs]) {
    registration.describe({ slots: 2 });
    await clock.advanceAsync(ms);
  }
  await registration.onModuleDestroy();
  const reports = request.mock.calls.map(([, { report }]) => report);
  expect(reports).toMatchObject([{}, { slots: 2 }, { slots: 2 }, { slots: 2, hasLeft: true }]);
  expect(clock.pending).toBe(0);
});
