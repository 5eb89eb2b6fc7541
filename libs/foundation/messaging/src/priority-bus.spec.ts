import { claimTerm, currentTerm, renewTerm } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock } from '@das/testing';
import { MemoryHub } from './testing/memory/hub.js';
import { createPriorityBus } from './priority-bus.js';
import { TypedServiceBus } from './typed/typed-service-bus.js';

it('receives urgent requests without the main connection, and no others', async () => {
  const clock = new FakeClock();
  const node = parseNodeId('a');
  const hub = new MemoryHub(clock);
  const main = hub.connect();
  const reserved = hub.connect();
  const bus = createPriorityBus(main, reserved, [claimTerm, renewTerm], node);
  const store = new TypedServiceBus(bus, { node, service: 'results-store' }, clock, () => 'id');
  await store.handle(renewTerm, async ({ term }) => ({ term, held: true }));
  await store.handle(currentTerm, async () => ({ term: 1, renewedAgoMs: 0 }));
  expect((await store.request(currentTerm, {})).body.term).toBe(1);
  await main.close();
  expect({ bus: bus.connected, reserved: reserved.connected }).toEqual({ bus: false, reserved: true });

  for (const from of [node, parseNodeId('b')]) {
    const caller = new TypedServiceBus(hub.connect(), { node: from, service: 'election' }, clock, () => 'id');
    expect((await caller.request(renewTerm, { node: from, term: 1 })).body.held).toBe(true);
    await expect(caller.request(currentTerm, {}, { once: true })).rejects.toMatchObject({
      code: 'SERVICE_UNAVAILABLE',
    });
  }
  await bus.close();
  expect(reserved.connected).toBe(false);
});
