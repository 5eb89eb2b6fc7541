import { type NodeRole, aboutSender, defineAnnouncement, defineOperation, nodeIdSchema } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { z } from 'zod';
import { isTokenInbox, mayReplyTo } from '../reply-rule.js';
import { MemoryHub } from '../testing/memory/hub.js';
import { TypedServiceBus } from './typed-service-bus.js';

const ofNode = z.object({ node: nodeIdSchema });
const heartbeat = defineAnnouncement('telemetry.heartbeat', ofNode, aboutSender);
const greet = defineOperation('jobs.greet', ofNode, z.object({ from: z.string() }), aboutSender);

function createBuses() {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  // All buses use the same IDs and epochs, as an attacker could.
  const connect = (node: string, role: NodeRole) =>
    new TypedServiceBus(hub.connect(), { node: parseNodeId(node), service: 'test', role }, clock, () => 'same');
  return {
    raw: hub.connect(),
    control: connect('c', 'control'),
    one: connect('w1', 'worker'),
    two: connect('w2', 'worker'),
  };
}

async function listen(bus: TypedServiceBus): Promise<string[]> {
  const nodes: string[] = [];
  await bus.subscribe(heartbeat, ({ node }) => nodes.push(node));
  return nodes;
}

it('refuses a request and drops an announcement in the name of another node', async () => {
  const { control, one, two } = createBuses();
  await control.handle(greet, async (_, { from }) => ({ from }));
  await expect(one.request(greet, { node: two.node })).rejects.toMatchObject({ code: 'BUS_FORBIDDEN' });
  const nodes = await listen(control);
  one.publish(heartbeat, { node: two.node });
  one.publish(heartbeat, { node: one.node });
  await flushPromises();
  expect(nodes).toEqual(['w1']);
});

it('gives a worker only its own announcements, and no requests for control nodes', async () => {
  const { one, two } = createBuses();
  const nodes = await listen(one);
  for (const bus of [one, two]) bus.publish(heartbeat, { node: bus.node });
  await one.handle(greet, async (_, { from }) => ({ from }));
  await expect(two.request(greet, { node: two.node }, { once: true })).rejects.toMatchObject({
    code: 'SERVICE_UNAVAILABLE',
  });
  expect(nodes).toEqual(['w1']);
});

it('does not mix up senders whose headers are equal', async () => {
  const { raw, control, one, two } = createBuses();
  await control.handle(greet, (_, { from }) => flushPromises().then(() => ({ from })));
  const replies = await Promise.all([one, two].map((bus) => bus.request(greet, { node: bus.node })));
  expect(replies.map(({ body }) => body.from)).toEqual(['w1', 'w2']);

  const nodes = await listen(control);
  const envelope = { from: 'w2/test', epoch: 'same', seq: 1_000 };
  await raw.publish({ subject: `${heartbeat.subject}.w1`, envelope, payload: Buffer.from('{"node":"w1"}') });
  two.publish(heartbeat, { node: two.node });
  await flushPromises();
  expect(nodes).toEqual(['w1', 'w2']);
});

it.each([
  ['_INBOX.node.w1.abc', true, true],
  ['_INBOX.client.w1.abc', true, true],
  ['_INBOX.node.w11.abc', false, true],
  ['_INBOX.abc', false, true],
  ['das.v1.execution.w2.assign.c', false, false],
])('decides whether the reply to a request of w1 may go to %s', (replyTo, ...expected) => {
  expect([true, false].map((isVerified) => mayReplyTo('das.v1.store.read-items.w1', replyTo, isVerified))).toEqual(
    expected,
  );
});

it('takes no inbox of a node or of a user for an inbox of the token', () => {
  const subjects = ['_INBOX.abc.1', '_INBOX.node.w2.1', '_INBOX.client.c.1', 'das.v1.execution.w2.assign.c'];
  expect(subjects.filter(isTokenInbox)).toEqual(['_INBOX.abc.1']);
});
