import {
  Fault,
  defineAnnouncement,
  defineNodeAnnouncement,
  defineNodeOperation,
  defineOperation,
} from '@das/contracts';
import { parseNodeId, toDurationMs } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { z } from 'zod';
import { MemoryHub } from '../testing/memory/hub.js';
import type { BusMessage } from '../ports/message-bus.js';
import type { CallContext } from '../ports/service-bus.js';
import { invalidLineEveryMs } from './invalid-messages.js';
import { TypedServiceBus } from './typed-service-bus.js';

const double = defineOperation('jobs.double', z.object({ n: z.int().min(0).default(1) }), z.object({ n: z.number() }));
const page = defineOperation('jobs.page', z.object({}), z.object({ next: z.string().optional(), count: z.number() }));
const ping = defineNodeOperation('execution', 'ping', z.object({}), z.object({ node: z.string() }));
const heartbeat = defineAnnouncement('telemetry.heartbeat', z.object({ n: z.number() }));

const ready = defineNodeAnnouncement('execution', 'ready', z.object({ n: z.number() }));

/** Creates two services that are connected by an in-memory server, with a fake clock. */
function bench() {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  let ids = 0;
  const lines: { level: string; fields: Record<string, unknown>; text: string }[] = [];
  const line = (level: string) => (fields: object, text: string) =>
    void lines.push({ level, fields: { ...fields }, text });
  const log = { warn: line('warn'), error: line('error') };
  const service = (node: string, name: string) =>
    new TypedServiceBus(hub.connect(), { node: parseNodeId(node), service: name }, clock, () => `id-${++ids}`, { log });
  return {
    clock,
    hub,
    raw: hub.connect(),
    lines,
    service,
    caller: service('n1', 'cli'),
    responder: service('n2', 'store'),
  };
}

const getFault = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'no fault',
    (error: unknown) => error,
  );
const json = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
const parsePayload = (message: BusMessage): unknown => JSON.parse(Buffer.from(message.payload).toString());

let { caller, responder, service, raw, clock, hub, lines } = bench();
beforeEach(() => {
  ({ caller, responder, service, raw, clock, hub, lines } = bench());
});

describe('TypedServiceBus: the local instance', () => {
  const handleWith = async (on: TypedServiceBus, n: number) => {
    const requests: number[] = [];
    await on.handle(double, async (body) => {
      requests.push(body.n);
      return { n };
    });
    return requests;
  };

  it('gets the requests first, although instances on other nodes use the same queue', async () => {
    const far = await handleWith(responder, 2);
    const near = await handleWith(service('n1', 'store'), 1);
    for (let call = 0; call < 5; call += 1) expect((await caller.request(double, { n: call })).body).toEqual({ n: 1 });
    expect({ nearLength: near.length, farLength: far.length }).toEqual({ nearLength: 5, farLength: 0 });
  });

  it('is skipped for some time if it has no database', async () => {
    const far = await handleWith(responder, 2);
    let near = 0;
    await raw.subscribe('das.v1.jobs.n1.double.*', {}, async () => {
      near += 1;
      throw new Fault('STORE_UNAVAILABLE', 'the database is unavailable');
    });
    for (let call = 0; call < 3; call += 1) expect((await caller.request(double, { n: call })).body).toEqual({ n: 2 });
    expect({ near, far }).toEqual({ near: 1, far: [0, 1, 2] });
    clock.advance(3_000);
    await caller.request(double, { n: 3 });
    expect(near).toBe(2);
  });

  it('leaves half of the time for other instances if it does not reply', async () => {
    await handleWith(responder, 2);
    const stopHandling = await service('n1', 'store').handle(double, () => new Promise(() => undefined));
    const call = caller.request(double, { n: 1 }, { timeoutMs: 1_000 });
    await flushPromises();
    stopHandling();
    clock.advance(500);
    expect((await call).body).toEqual({ n: 2 });
  });

  it('returns its own faults, and no other instance gets the request', async () => {
    const far = await handleWith(responder, 2);
    await service('n1', 'store').handle(double, async () => {
      throw new Fault('JOB_NOT_FOUND', 'no such job');
    });
    expect(await getFault(caller.request(double, { n: 1 }))).toMatchObject({ code: 'JOB_NOT_FOUND' });
    expect(far).toEqual([]);
  });
});

describe('TypedServiceBus: requests', () => {
  it('sends a request and gets the reply, and the handler gets schema defaults and the name of the caller', async () => {
    const contexts: CallContext[] = [];
    await responder.handle(double, async ({ n }, context) => {
      contexts.push(context);
      return { n: n * 2 };
    });
    expect((await caller.request(double, { n: 21 })).body).toEqual({ n: 42 });
    expect((await caller.request(double, {} as { n: number })).body).toEqual({ n: 2 });
    expect(contexts[0]).toMatchObject({ from: 'n1', traceparent: undefined });
    expect(contexts[0]?.id).not.toBe('');
    expect(contexts[0]?.raw.byteLength).toBe(0);
  });

  it('transfers a raw block in both directions', async () => {
    await responder.handle(page, async (_body, { raw }) => ({
      body: { count: raw.byteLength },
      raw: Buffer.from(raw).reverse(),
    }));
    const reply = await caller.request(page, {}, { raw: Uint8Array.of(0, 255, 10, 13) });
    expect(reply.body).toEqual({ count: 4 });
    expect([...reply.raw]).toEqual([13, 10, 255, 0]);
  });

  it('sends a node operation to the instance on that node, and by default to its own node', async () => {
    const one = service('n1', 'executor');
    const two = service('n2', 'executor');
    await one.handle(ping, async () => ({ node: 'n1' }));
    await two.handle(ping, async () => ({ node: 'n2' }));
    expect((await one.request(ping, {}, { node: parseNodeId('n2') })).body).toEqual({ node: 'n2' });
    expect((await one.request(ping, {})).body).toEqual({ node: 'n1' });
    expect(await getFault(one.request(ping, {}, { node: parseNodeId('n3'), timeoutMs: 0 }))).toMatchObject({
      code: 'SERVICE_UNAVAILABLE',
    });
  });

  it('sends each request to one instance of a service', async () => {
    let handled = 0;
    for (const node of ['n1', 'n2', 'n3']) {
      await service(node, 'store').handle(double, async ({ n }) => {
        handled += 1;
        return { n };
      });
    }
    for (let n = 0; n < 9; n += 1) await caller.request(double, { n });
    expect(handled).toBe(9);
  });

  it('rejects an invalid request with the field and the expected value, without a call of the handler', async () => {
    let sum = 0;
    await responder.handle(double, async ({ n }) => ({ n: (sum += n) }));
    const fault = await getFault(caller.request(double, { n: -1 }));
    expect(fault).toBeInstanceOf(Fault);
    expect(fault).toMatchObject({
      code: 'REQUEST_INVALID',
      message: expect.stringContaining('n') as string,
      details: { field: 'n', expected: expect.stringContaining('0') as string },
    });
    expect(sum).toBe(0);
  });

  it('throws INTERNAL if the reply does not match the contract', async () => {
    await responder.handle(double, async () => ({ n: 'x' }) as unknown as { n: number });
    expect(await getFault(caller.request(double, { n: 1 }))).toMatchObject({
      code: 'INTERNAL',
      message: expect.stringContaining('jobs.double') as string,
    });
  });

  it('throws the Fault of the handler with its code, message and details', async () => {
    const details = { field: 'job', expected: 'an id', line: 3, text: 'x', hint: 'look' };
    await responder.handle(double, () => Promise.reject(new Fault('JOB_NOT_FOUND', 'no job', details)));
    const fault = await getFault(caller.request(double, { n: 1 }));
    expect(fault).toBeInstanceOf(Fault);
    expect(fault).toMatchObject({ code: 'JOB_NOT_FOUND', message: 'no job', hint: 'look', details });
    expect(lines).toEqual([]);
  });

  it('converts other errors to INTERNAL without a stack, and logs them at the responding service', async () => {
    await responder.handle(double, () => Promise.reject(new TypeError('oops')));
    const fault = (await getFault(caller.request(double, { n: 1 }))) as Fault;
    expect(fault).toMatchObject({ code: 'INTERNAL', message: 'unexpected failure: oops' });
    expect(fault.cause).toBeUndefined();
    expect(lines).toMatchObject([{ level: 'error', fields: { operation: 'jobs.double', from: 'n1/cli' } }]);
  });
});

describe('TypedServiceBus: lost replies', () => {
  it('repeats a request with the same ID until a reply arrives', async () => {
    const ids: string[] = [];
    await responder.handle(double, ({ n }, { id }) => {
      ids.push(id);
      if (ids.length === 3) return Promise.resolve({ n: n * 2 });
      return Promise.reject(new Fault('SERVICE_UNAVAILABLE', 'too busy'));
    });
    const reply = caller.request(double, { n: 4 });
    await clock.advanceAsync(20 + 40);
    expect((await reply).body).toEqual({ n: 8 });
    expect(new Set(ids).size).toBe(1);
    expect(ids).toHaveLength(3);
  });

  it('accepts a reply that arrives after the timeout of its attempt, also from the local instance', async () => {
    for (const subject of ['das.v1.jobs.double.*', 'das.v1.jobs.n1.double.*']) {
      const { caller, raw, clock } = bench();
      const replies: ((reply: BusMessage) => void)[] = [];
      await raw.subscribe(subject, {}, () => new Promise((resolve) => replies.push(resolve)));
      const call = caller.request(double, { n: 4 }, { timeoutMs: 1_000, tryMs: 300 });
      await clock.advanceAsync(900);
      replies[0]?.({ subject, envelope: {}, payload: json({ n: 8 }) });
      expect((await call).body).toEqual({ n: 8 });
    }
  });

  it('ignores the fault of an attempt that was followed by another one', async () => {
    const faults: ((fault: Fault) => void)[] = [];
    await raw.subscribe('das.v1.jobs.n1.double.*', {}, () => new Promise((_, reject) => faults.push(reject)));
    const finishers: (() => void)[] = [];
    await responder.handle(double, ({ n }) => new Promise((resolve) => finishers.push(() => resolve({ n: n * 2 }))));
    const call = caller.request(double, { n: 4 }, { timeoutMs: 1_000, tryMs: 300 });
    await clock.advanceAsync(400);
    faults[0]?.(new Fault('STORE_UNAVAILABLE', 'the database is unavailable'));
    await flushPromises();
    finishers[0]?.();
    expect((await call).body).toEqual({ n: 8 });
  });

  it('waits for a service that is still starting', async () => {
    const reply = caller.request(double, { n: 4 });
    await clock.advanceAsync(1_000);
    await responder.handle(double, async ({ n }) => ({ n }));
    await clock.advanceAsync(500);
    expect((await reply).body).toEqual({ n: 4 });
  });

  it.each([
    [5_000, 'no fault'],
    [3_600_000, expect.any(Fault)],
  ])('tries again after a stall of its own process, unless that was long: %d ms', async (stallMs, outcome) => {
    const { caller, responder, clock } = bench();
    const fault = getFault(caller.request(double, { n: 4 }));
    await flushPromises();
    const readTime = clock.monotonic.bind(clock);
    clock.monotonic = () => toDurationMs(readTime() + stallMs);
    await clock.advanceAsync(100);
    await responder.handle(double, async ({ n }) => ({ n }));
    await clock.advanceAsync(500);
    expect(await fault).toEqual(outcome);
  });

  it('throws the fault of the last attempt when the timeout expires', async () => {
    const unhandled = getFault(caller.request(double, { n: 1 }, { timeoutMs: 300 }));
    await clock.advanceAsync(300);
    expect(await unhandled).toMatchObject({ code: 'SERVICE_UNAVAILABLE' });

    let requests = 0;
    await responder.handle(double, () => {
      requests += 1;
      return new Promise(() => undefined);
    });
    const unanswered = getFault(caller.request(double, { n: 1 }, { timeoutMs: 1_000, tryMs: 400 }));
    await clock.advanceAsync(999);
    expect(await Promise.race([unanswered, flushPromises()])).toBeUndefined();
    await clock.advanceAsync(1);
    expect(await unanswered).toMatchObject({ code: 'REQUEST_TIMEOUT' });
    // The caller tries three times, for 400, 400 and 200 ms. The second and third try join the first one, so the handler runs once.
    expect(requests).toBe(1);

    hub.stop();
    const disconnected = getFault(caller.request(double, { n: 1 }, { timeoutMs: 100 }));
    await clock.advanceAsync(100);
    expect(await disconnected).toMatchObject({ code: 'BUS_UNAVAILABLE' });
    expect(clock.pending).toBe(0);
  });

  it('joins a repeated request to the running one, and runs it again if the first one has finished', async () => {
    let runs = 0;
    let finish: (body: { n: number }) => void = () => undefined;
    await responder.handle(double, () => {
      runs += 1;
      return new Promise((resolve) => (finish = resolve));
    });
    const request = { subject: `${double.subject}.me`, envelope: { id: 'same' }, payload: json({ n: 1 }) };
    const replies = [1, 2].map(() => raw.request(request, { timeoutMs: 1_000 }));
    await flushPromises();
    finish({ n: 7 });
    expect((await Promise.all(replies)).map(parsePayload)).toEqual([{ n: 7 }, { n: 7 }]);
    expect(runs).toBe(1);
    const later = raw.request(request, { timeoutMs: 1_000 });
    await flushPromises();
    finish({ n: 8 });
    expect(parsePayload(await later)).toEqual({ n: 8 });
    expect(runs).toBe(2);
  });

  it('stops repeating a request when it is closed', async () => {
    const call = getFault(caller.request(double, { n: 1 }, { timeoutMs: 60_000 }));
    await clock.advanceAsync(10);
    await caller.close();
    await clock.advanceAsync(1_000);
    expect(await call).toMatchObject({ code: 'BUS_UNAVAILABLE' });
  });
});

describe('TypedServiceBus: other NATS clients', () => {
  const requestPlain = (subject: string, payload: Uint8Array) =>
    raw.request({ subject, envelope: {}, payload }, { timeoutMs: 1_000 });

  it('accepts plain JSON or an empty payload, and replies with plain JSON that matches the contract', async () => {
    await responder.handle(double, async ({ n }) => ({ n: n * 2, secret: 'x' }) as { n: number });
    const reply = await requestPlain(`${double.subject}.me`, json({ n: 5 }));
    expect(parsePayload(reply)).toEqual({ n: 10 });
    expect(reply.headers).toBeUndefined();
    expect(parsePayload(await requestPlain(`${double.subject}.me`, new Uint8Array(0)))).toEqual({ n: 2 });
  });

  it('replies with only the raw block and with the fields of the body as headers, even if the block is empty', async () => {
    let raw = Buffer.from('{"a":1}\n');
    await responder.handle(page, async () => ({ body: { next: 'é-2', count: 3 }, raw }));
    const reply = await requestPlain(`${page.subject}.me`, json({}));
    expect(Buffer.from(reply.payload).toString()).toBe('{"a":1}\n');
    expect(reply.headers).toEqual({ 'das-next': 'é-2', 'das-count': '3' });
    raw = Buffer.alloc(0);
    expect((await requestPlain(`${page.subject}.me`, json({}))).payload.byteLength).toBe(0);
  });

  it('sends a fault as a problem document', async () => {
    await responder.handle(double, async ({ n }) => ({ n }));
    for (const payload of [json({ n: 'x' }), Buffer.from('{"n":')]) {
      const reply = await requestPlain(`${double.subject}.me`, payload);
      expect(parsePayload(reply)).toMatchObject({
        type: 'urn:das-node:error:REQUEST_INVALID',
        code: 'REQUEST_INVALID',
        status: 400,
        title: 'Invalid request',
        expected: expect.any(String) as string,
      });
      expect(reply.headers).toMatchObject({ 'das-error': 'REQUEST_INVALID' });
    }
  });

  it('rejects a message whose stated body length is too large', async () => {
    await responder.handle(double, async ({ n }) => ({ n }));
    const invalid = { subject: `${double.subject}.me`, envelope: {}, payload: json({}), bodyBytes: 99 };
    expect(parsePayload(await raw.request(invalid, { timeoutMs: 1_000 }))).toMatchObject({ code: 'REQUEST_INVALID' });
  });
});

describe('TypedServiceBus: announcements', () => {
  /** Collects the numbers in the received `heartbeat` announcements. `gap` before a number means that earlier announcements were lost. */
  async function subscribeTo() {
    const received: (number | string)[] = [];
    const cancel = await responder.subscribe(heartbeat, ({ n }, { gap }) => received.push(...(gap ? ['gap', n] : [n])));
    return { received, cancel };
  }

  it('delivers announcements in order until the subscription is cancelled', async () => {
    const { received, cancel } = await subscribeTo();
    for (const n of [1, 2, 3]) caller.publish(heartbeat, { n });
    await flushPromises();
    expect(received).toEqual([1, 2, 3]);
    cancel();
    await flushPromises();
    caller.publish(heartbeat, { n: 4 });
    await flushPromises();
    expect(received).toEqual([1, 2, 3]);
  });

  it('sends a node announcement only to that node (default: its own), and numbers the announcements of each node separately', async () => {
    const lines: string[] = [];
    for (const bus of [caller, responder, service('n1', 'other')])
      await bus.subscribe(ready, ({ n }, { gap = false }) =>
        lines.push(`${bus.node}/${bus.service} ${n}${gap ? ' after a gap' : ''}`),
      );
    caller.publish(ready, { n: 1 });
    caller.publish(ready, { n: 2 }, { node: parseNodeId('n2') });
    caller.publish(ready, { n: 3 });
    await flushPromises();
    expect(lines.sort()).toEqual(['n1/cli 1', 'n1/cli 3', 'n1/other 1', 'n1/other 3', 'n2/store 2']);
  });

  it('numbers announcements per sender and subject, and drops duplicates', async () => {
    const sent: BusMessage[] = [];
    await raw.subscribe(`${heartbeat.subject}.*`, {}, async (message) => {
      sent.push(message);
      return undefined;
    });
    const { received } = await subscribeTo();
    caller.publish(heartbeat, { n: 1 });
    service('n3', 'x').publish(heartbeat, { n: 10 });
    caller.publish(heartbeat, { n: 2 });
    await flushPromises();
    expect(sent.map(({ envelope }) => [envelope.from, envelope.seq])).toEqual([
      ['n1/cli', 1],
      ['n3/x', 1],
      ['n1/cli', 2],
    ]);
    for (const message of sent.slice(0, 3)) await raw.publish(message);
    await flushPromises();
    expect(received).toEqual([1, 10, 2]);
  });

  it('reports announcements that were lost during an outage, and publish never throws', async () => {
    const { received } = await subscribeTo();
    caller.publish(heartbeat, { n: 1 });
    await flushPromises();
    hub.stop();
    caller.publish(heartbeat, { n: 2 });
    await flushPromises();
    hub.start();
    caller.publish(heartbeat, { n: 3 });
    await flushPromises();
    expect(received).toEqual([1, 'gap', 3]);
    expect(lines).toEqual([]);
  });

  it('reports a gap after a restart of the sender', async () => {
    const { received } = await subscribeTo();
    service('n3', 'x').publish(heartbeat, { n: 1 });
    service('n3', 'x').publish(heartbeat, { n: 2 });
    await flushPromises();
    expect(received).toEqual([1, 'gap', 2]);
  });

  it('drops invalid announcements with a warning, and continues', async () => {
    const { received } = await subscribeTo();
    await raw.publish({ subject: `${heartbeat.subject}.me`, envelope: {}, payload: json({ n: 'x' }) });
    await raw.publish({ subject: `${heartbeat.subject}.me`, envelope: {}, payload: Buffer.from('no JSON') });
    await raw.publish({ subject: `${heartbeat.subject}.me`, envelope: {}, payload: json({ n: 5 }) });
    await flushPromises();
    expect(received).toEqual([5]);
    expect(lines.map(({ level, text }) => [level, text])).toEqual([
      ['warn', 'dropped an invalid announcement from me: telemetry.heartbeat: n: expected number, got string'],
    ]);
  });
});

describe('TypedServiceBus: invalid replies', () => {
  it('logs the sender and the field at a limited rate, although the caller ignores the fault', async () => {
    await responder.handle(double, () => Promise.resolve({ n: 'x' as unknown as number }));
    for (const waitMs of [0, invalidLineEveryMs - 1, 1]) {
      clock.advance(toDurationMs(waitMs));
      expect(await getFault(caller.request(double, { n: 1 }))).toMatchObject({ code: 'INTERNAL' });
    }
    const fields = { reply: 'jobs.double', from: 'n2/store', field: 'n' };
    expect(lines.map((line) => line.fields)).toEqual([0, 1].map((omitted) => ({ ...fields, omitted })));
    expect(lines[0]?.text).toMatch(/^dropped an invalid reply from n2\/store: .*jobs.double.*: n: expected number/);
  });

  it.each([
    ['no JSON', { payload: Buffer.from('pong') }, 'not JSON'],
    ['an error without a problem document', { payload: json({}), headers: { 'das-error': 'INTERNAL' } }, ': type: '],
  ])('logs a reply that is %s, with the node that was asked', async (_, reply, reason) => {
    await raw.subscribe('das.v1.execution.n3.ping.*', {}, () => Promise.resolve(reply));
    const fault = await getFault(caller.request(ping, {}, { node: parseNodeId('n3') }));
    expect(fault).toMatchObject({ code: 'INTERNAL' });
    expect(lines).toMatchObject([{ fields: { from: 'n3' }, text: expect.stringContaining(reason) }]);
  });
});
