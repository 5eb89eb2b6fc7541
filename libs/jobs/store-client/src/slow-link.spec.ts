import { type Operation, putObjectPage, readObjectPage } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { type MessageBus, TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import { createId } from '@das/platform';
import { FakeClock } from '@das/testing';
import { StoreClient } from './store-client.js';

/** Lets the pages of a connection pass one after the other, each within `pageMs`. A flush waits behind them. */
function slowDown(bus: MessageBus, clock: FakeClock, pageMs: number, isUpload: boolean) {
  const link = { pages: 0, queuedMax: 0, freeAt: 0 };
  const waitUntilFree = () => new Promise<void>((end) => clock.callAfter(link.freeAt - clock.monotonic(), end));
  const carryPage = (): Promise<void> => {
    link.pages += 1;
    link.freeAt = Math.max(link.freeAt, clock.monotonic()) + pageMs;
    link.queuedMax = Math.max(link.queuedMax, Math.ceil((link.freeAt - clock.monotonic()) / pageMs));
    return waitUntilFree();
  };
  const request = bus.request.bind(bus);
  bus.flush = async () => (link.freeAt > clock.monotonic() ? waitUntilFree() : undefined);
  bus.request = async (message, options) => {
    if (isUpload) await carryPage();
    const reply = await request(message, options);
    if (!isUpload) await carryPage();
    return reply;
  };
  return link;
}

/** Starts 64 requests for pages at once, as 16 slots do. */
async function transfer(operation: Operation<{ key: string; page: number }, object>, pageMs: number) {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  const connect = (bus: MessageBus, node: string, role?: 'worker') =>
    new TypedServiceBus(bus, { node: parseNodeId(node), service: node, role }, clock, createId);
  await connect(hub.connect(), 'store').handle(operation, async () => {
    await new Promise<void>((end) => clock.callAfter(30, end));
    return { found: true };
  });
  const far = hub.connect();
  const link = slowDown(far, clock, pageMs, operation.name === putObjectPage.name);
  const store = new StoreClient(connect(far, 'executor', 'worker'), clock);
  const stop = new AbortController();
  let done = 0;
  for (let page = 0; page < 64; page += 1)
    store.askUntilReply(operation, { key: 'o-1', page }, stop.signal).then(
      () => (done += 1),
      () => undefined,
    );
  await clock.advanceAsync(65 * (pageMs + 30));
  stop.abort();
  return { ...link, done };
}

describe.each([readObjectPage, putObjectPage as never])('$name', (operation) => {
  it.each([1, 2, 10, 100])('sends each page once on a link of %d Mbit/s', async (megabits) => {
    expect(await transfer(operation, Math.ceil(8_389 / megabits))).toMatchObject({ done: 64, pages: 64 });
  });

  it('leaves room for other messages on a slow link, and fills a fast one', async () => {
    expect((await transfer(operation, 839)).queuedMax).toBeLessThanOrEqual(3);
    expect((await transfer(operation, 20)).queuedMax).toBeGreaterThan(8);
  });
});
