import { Fault } from '@das/contracts';
import type { BusMessage, MessageBus } from '../../ports/message-bus.js';
import { type Bench, bytes, changes, getFaultCode, message, decodePayload } from './tools.contract.js';

/** The contract tests for closing a bus, and for an outage of its server. */
export function lifecycleContract(bench: Bench): void {
  it('delivers nothing to a closed subscription, while others continue', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    const closed = await responder.subscribe('c.sub', {}, async () => ({ payload: bytes('old') }));
    await closed.close();
    await closed.close();
    expect(await getFaultCode(caller.request(message('c.sub', ''), { timeoutMs: 600_000 }))).toBe(
      'SERVICE_UNAVAILABLE',
    );
    await responder.subscribe('c.sub', {}, async () => ({ payload: bytes('new') }));
    expect(decodePayload(await caller.request(message('c.sub', ''), { timeoutMs: 60_000 }))).toBe('new');
  });

  it('waits for running handlers, which can use the bus, before it closes', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await caller.subscribe('c.further', {}, async () => ({ payload: bytes('further') }));
    let release: () => void = () => undefined;
    const { promise: running, resolve: resolveRunning } = Promise.withResolvers<void>();
    await responder.subscribe('c.drain', {}, async () => {
      resolveRunning();
      await new Promise<void>((resolve) => (release = resolve));
      return { payload: (await responder.request(message('c.further', ''), { timeoutMs: 60_000 })).payload };
    });
    const reply = caller.request(message('c.drain', ''), { timeoutMs: 60_000 });
    await running;
    const closing = responder.close();
    release();
    await closing;
    expect(decodePayload(await reply)).toBe('further');
  });

  it('rejects all calls after it is closed, and can be closed again', async () => {
    const bus = await bench().connect();
    await bus.close();
    await bus.close();
    expect(bus.connected).toBe(false);
    expect(await getFaultCode(bus.publish(message('c.x', '')))).toBe('BUS_UNAVAILABLE');
    expect(await getFaultCode(bus.request(message('c.x', ''), { timeoutMs: 100 }))).toBe('BUS_UNAVAILABLE');
    expect(await getFaultCode(bus.subscribe('c.x', {}, async () => undefined))).toBe('BUS_UNAVAILABLE');
  });

  it('reports an outage of the server, sends nothing during it, and restores its subscriptions afterwards', async () => {
    const caller = await bench().connect();
    const responder = await bench().connect();
    await responder.subscribe('s.echo', { queue: 'q' }, async (received) => ({ payload: received.payload }));
    const ups = [caller, responder].map((bus) => changes(bus));
    const cancelled: boolean[] = [];
    caller.onConnection((up) => cancelled.push(up))();
    await bench().stopServer();
    for (const up of ups) expect(await up.next()).toBe(false);
    expect(caller.connected).toBe(false);
    expect(await getFaultCode(caller.publish(message('s.echo', '')))).toBe('BUS_UNAVAILABLE');
    expect(await getFaultCode(caller.request(message('s.echo', ''), { timeoutMs: 60_000 }))).toBe('BUS_UNAVAILABLE');
    await bench().startServer();
    for (const up of ups) expect(await up.next()).toBe(true);
    expect(caller.connected).toBe(true);
    expect(decodePayload(await requestUntilReply(caller, message('s.echo', 'again')))).toBe('again');
    expect(cancelled).toEqual([]);
  });
}

/** Repeats a request, because the responder may reconnect and subscribe later than the caller. */
async function requestUntilReply(caller: MessageBus, request: BusMessage): Promise<BusMessage> {
  const retryIfUnavailable = (error: unknown): Promise<BusMessage> => {
    if (error instanceof Fault && error.code === 'SERVICE_UNAVAILABLE') return requestUntilReply(caller, request);
    throw error;
  };
  return caller.request(request, { timeoutMs: 60_000 }).catch(retryIfUnavailable);
}
