import { type BodyOf, nodeAttributes } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { FakeClock } from '@das/testing';
import { Module } from '@nestjs/common';
import { attributesEveryMs } from './attributes.js';
import { createId, createRandomKey } from '../ids.js';
import type { ServiceContext } from './service.js';
import { startService } from './start-service.js';

@Module({})
class Nothing {}

it('publishes the attributes of a service after each change, every 10 s and for a new membership service, until the service stops', async () => {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  const quiet = (): void => undefined;
  const received: BodyOf<typeof nodeAttributes>[] = [];
  const bus = new TypedServiceBus(hub.connect(), { node: parseNodeId('n1'), service: 'test' }, clock, createId);
  await bus.subscribe(nodeAttributes, (attributes) => received.push(attributes));
  let context: ServiceContext | undefined;
  const service = await startService(
    {
      name: 'executor',
      getModule: (provided) => {
        context = provided;
        provided.describe({ slots: 2 });
        return { module: Nothing };
      },
    },
    { DAS_NODE: 'n1' },
    {
      transport: { bus: hub.connect(), events: new MemoryEventLog() },
      clock,
      log: { debug: quiet, info: quiet, warn: quiet, error: quiet },
    },
  );
  await clock.advanceAsync(0);
  expect(received).toEqual([{ service: 'executor', slots: 2 }]);
  context?.describe({ restUrl: 'http://a' });
  await clock.advanceAsync(attributesEveryMs);
  const complete = { service: 'executor', slots: 2, restUrl: 'http://a' };
  expect(received.slice(1)).toEqual([complete, complete]);
  bus.publish(nodeAttributes, { service: 'membership' });
  await clock.advanceAsync(0);
  expect(received.slice(3)).toEqual([{ service: 'membership' }, complete]);
  await service.close();
  await clock.advanceAsync(3 * attributesEveryMs);
  expect({ receivedLength: received.length, pending: clock.pending }).toEqual({ receivedLength: 5, pending: 0 });
});

it('creates a new secret of the requested size', () => {
  expect(createRandomKey(32)).toHaveLength(32);
  expect(createRandomKey(32)).not.toEqual(createRandomKey(32));
});
