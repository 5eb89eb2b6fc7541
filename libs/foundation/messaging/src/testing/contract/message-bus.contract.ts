import type { MessageBus } from '../../ports/message-bus.js';
import { deliveryContract, orderContract } from './delivery.contract.js';
import { lifecycleContract } from './lifecycle.contract.js';
import { payloadsContract } from './payloads.contract.js';
import { requestsContract } from './requests.contract.js';
import type { BusHarness } from './tools.contract.js';

/** Contract tests for every adapter of {@link MessageBus}. `start` is called once per test. */
export function messageBusContract(name: string, start: () => Promise<BusHarness>): void {
  describe(`MessageBus contract: ${name}`, () => {
    const open: MessageBus[] = [];
    let harness: BusHarness;
    const bench = (): BusHarness => ({
      ...harness,
      connect: async () => {
        const bus = await harness.connect();
        open.push(bus);
        return bus;
      },
    });
    beforeEach(async () => {
      harness = await start();
    });
    afterEach(async () => {
      await Promise.all(open.splice(0).map((bus) => bus.close()));
    });
    deliveryContract(bench);
    orderContract(bench);
    requestsContract(bench);
    payloadsContract(bench);
    lifecycleContract(bench);
  });
}
