import {
  Fault,
  type NodeRole,
  aboutSender,
  defineKeyedAnnouncement,
  defineOperation,
  nodeIdSchema,
} from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { z } from 'zod';
import type { BusMessage } from '../ports/message-bus.js';
import { MemoryHub } from '../testing/memory/hub.js';
import { listen } from './subscriptions.js';
import { TypedServiceBus } from './typed-service-bus.js';

const request = z.object({ node: nodeIdSchema, n: z.int().min(0) });
const reply = z.object({ text: z.string() });
const echo = defineOperation('jobs.echo', request, reply, aboutSender);
const ended = defineKeyedAnnouncement('store.ended', z.object({ job: z.string().max(5) }), ({ job }) => job);
const isBatched = true;

function createBuses() {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  const sent: BusMessage[] = [];
  let ids = 0;
  const connect = (node: string, role: NodeRole) => {
    const bus = hub.connect();
    const send = bus.request.bind(bus);
    const publish = bus.publish.bind(bus);
    bus.request = (message, options) => (sent.push(message), send(message, options));
    bus.publish = (message) => (sent.push(message), publish(message));
    return new TypedServiceBus(bus, { node: parseNodeId(node), service: 'test', role }, clock, () => `${ids++}`);
  };
  const receiver = connect('receiver', 'control');
  const sender = connect('sender', 'control');
  const ask = (n: number, raw = '', node = sender.node, operation = echo) =>
    sender.request(operation, { node, n }, { node: receiver.node, raw: Buffer.from(raw), isBatched }).then(
      ({ body }) => body.text,
      (fault: Fault) => fault.code,
    );
  return { sent, receiver, sender, ask };
}

describe('batched requests', () => {
  it('share a message, and each has its own bytes, checks and outcome', async () => {
    const { sent, receiver, ask } = createBuses();
    await receiver.handle(echo, async ({ n }, { raw }) => {
      if (n === 3) throw new Fault('JOB_NOT_FOUND', 'no such job');
      return { text: `${n}${Buffer.from(raw).toString()}` };
    });
    const outcomes = await Promise.all([
      ask(1, 'é'),
      ask(-1, 'x'),
      ask(2),
      ask(3),
      ask(4, 'y', receiver.node),
      ask(5, 'z'),
    ]);
    expect(outcomes).toEqual(['1é', 'REQUEST_INVALID', '2', 'JOB_NOT_FOUND', 'BUS_FORBIDDEN', '5z']);
    expect(sent).toHaveLength(1);
  });

  it('repeat only the request whose fault may pass', async () => {
    const { receiver, ask } = createBuses();
    const handled: number[] = [];
    await receiver.handle(echo, async ({ n }) => {
      if (handled.push(n) === 2) throw new Fault('STORE_UNAVAILABLE', 'away');
      return { text: `${n}` };
    });
    expect(await Promise.all([ask(1), ask(2), ask(3)])).toEqual(['1', '2', '3']);
    expect(handled).toEqual([1, 2, 3, 2]);
  });

  it('go alone if the receiver refuses the batch', async () => {
    const { sent, receiver, sender, ask } = createBuses();
    const ofClients = defineOperation('jobs.echo', request, reply, { from: 'client' });
    await receiver.handle(ofClients, async ({ n }) => ({ text: `${n}` }));
    expect(await Promise.all([1, 2].map((n) => ask(n, '', sender.node, ofClients)))).toEqual(['1', '2']);
    expect(sent).toHaveLength(3);
  });

  it('are divided so that each message fits', async () => {
    const { sent, receiver, ask } = createBuses();
    await receiver.handle(echo, async ({ n }, { raw }) => ({ text: `${n} ${raw.length}` }));
    const sizes = [...Array.from({ length: 200 }, () => 0), 1_500_000, 1_500_000];
    const texts = await Promise.all(sizes.map((size, n) => ask(n, 'x'.repeat(size))));
    expect(texts).toEqual(sizes.map((size, n) => `${n} ${size}`));
    expect(sent).toHaveLength(4);
  });
});

describe('batched announcements', () => {
  it('share a message, and reach the listeners of their keys in order, also before a later announcement', async () => {
    const { sent, receiver, sender } = createBuses();
    const heard: string[] = [];
    listen(receiver, ended, ({ job }) => heard.push(`all ${job}`));
    listen(receiver, ended, ({ job }) => heard.push(`own ${job}`), { key: 'b' });
    const cancel = listen(receiver, ended, ({ job }) => heard.push(`left ${job}`), { key: 'a' });
    await flushPromises();
    cancel();
    for (const job of ['a', 'too long', 'b']) sender.publish(ended, { job }, { isBatched });
    sender.publish(ended, { job: 'c' });
    await flushPromises();
    expect(heard.filter((one) => one.startsWith('all'))).toEqual(['all a', 'all b', 'all c']);
    expect(heard.filter((one) => !one.startsWith('all'))).toEqual(['own b']);
    expect(sent).toHaveLength(2);
  });

  it('need a subscription only while a key has a listener', async () => {
    const { receiver } = createBuses();
    const subscribe = jest.spyOn(receiver, 'subscribe');
    const count = () => subscribe.mock.calls.filter(([, , filter]) => filter?.key === 'batch').length;
    const cancels = ['a', 'b'].map((key) => listen(receiver, ended, () => undefined, { key }));
    expect(count()).toBe(1);
    for (const cancel of cancels) cancel();
    await flushPromises();
    listen(receiver, ended, () => undefined, { key: 'c' });
    expect(count()).toBe(2);
  });

  it('leave as an ordinary message if one is alone', async () => {
    const { sent, sender } = createBuses();
    sender.publish(ended, { job: 'a' }, { isBatched });
    await flushPromises();
    const [{ subject, payload }] = sent as [BusMessage];
    expect(subject).toBe('das.v1.store.ended.of.a.sender');
    expect(Buffer.from(payload).toString()).toBe('{"job":"a"}');
  });
});
