import type { MessageBus } from '../../ports/message-bus.js';
import { collector, message } from './tools.contract.js';

/** The contract test for adapters that read from a socket. */
export function floodContract(connect: () => Promise<MessageBus>): void {
  it('lets the event loop turn while it works through a backlog', async () => {
    const sender = await connect();
    const subscriber = await connect();
    const count = 900;
    const seen = collector();
    const cell = new Int32Array(new SharedArrayBuffer(4));
    let inTurn = 0;
    let inTurnMax = 0;
    await subscriber.subscribe('f.flood', {}, (received) => {
      if (inTurn === 0) setImmediate(() => (inTurn = 0));
      inTurnMax = Math.max(inTurnMax, (inTurn += 1));
      // The handler is slower than the broker, so the socket is never empty.
      Atomics.wait(cell, 0, 0, 0.5);
      return seen.handler(received);
    });
    for (let sent = 0; sent < count; sent += 1) void sender.publish(message('f.flood', 'x'.repeat(1_000)));
    await seen.until(count);
    await Promise.all([sender.close(), subscriber.close()]);
    expect(inTurnMax).toBeLessThan(200);
  });
}
