// @tier ci
import { type ReplyOf, api } from '@das/contracts';
import { connect } from '@nats-io/transport-node';
import { clusterForTests, script, shared } from '../support/harness.js';
import { getRejection } from '../support/rest.js';

const running = clusterForTests(shared.twoNodes);
const submission = { code: script('def map(n): return {"square": n * n}\n'), input: { range: [0, 3] } };
const waitMs = 60_000;

async function createUser(user: string) {
  const { token } = await running.node(1).call(api.createToken, { user, scopes: ['submit'] });
  return [running.node(1, token), running.node(2, token)] as const;
}

it('all nodes report the ended jobs of a user to that user, and to no other', async () => {
  const ann = await createUser('ended-ann');
  const bob = await createUser('ended-bob');
  const waiting = [...ann, bob[0]].map((rest) => rest.call(api.listEndedJobs, { waitMs }));
  const session = await ann[0].submit({ ...submission, input: { open: {} }, keep: false });
  await ann[0].cancel(session.id);
  const { id } = await ann[0].submit({ ...submission, name: 'squares' });
  const first = await waiting[0]!;
  const view = { id, name: 'squares', items: { committed: 3 } };
  expect(first.jobs).toMatchObject([{ id, state: 'succeeded', cursor: first.cursor, view }]);
  expect(await waiting[1]).toEqual(first);

  const foreign = await getRejection(bob[1].call(api.listEndedJobs, { after: first.cursor }));
  expect(foreign.problem).toMatchObject({ status: 410, code: 'CURSOR_EXPIRED' });
  const own = await bob[0].submit(submission);
  expect((await waiting[2]!).jobs).toMatchObject([{ id: own.id }]);
  expect((await ann[1].call(api.listEndedJobs, { after: first.cursor })).jobs).toEqual([]);
});

it('a NATS client gets an ended job and its values', async () => {
  const nats = await connect({ servers: running.cluster.natsUrl, token: running.cluster.token });
  const ask = async <Reply>(verb: string, body: object): Promise<Reply> =>
    (await nats.request(`das.v1.jobs.${verb}.me`, JSON.stringify(body), { timeout: 2 * waitMs })).json();
  try {
    const { cursor } = await ask<{ cursor: string }>('ended', { after: 'now' });
    const { id } = await running.node(1).submit(submission);
    const { jobs } = await ask<ReplyOf<typeof api.listEndedJobs>>('ended', { after: cursor, waitMs });
    expect(jobs).toMatchObject([{ id, state: 'succeeded' }]);
    expect(await ask('values', { job: id })).toEqual({ values: [{ square: 0 }, { square: 1 }, { square: 4 }] });
  } finally {
    await nats.close();
  }
});

it('a consumer group belongs to its user, and no other token and no lock can read, move or block it', async () => {
  const ann = await createUser('group-ann');
  const bob = await createUser('group-bob');
  const [rotated] = await createUser('group-ann');
  const reader = await running.node(1).call(api.createToken, { user: 'group-ann', scopes: ['read'] });
  const held = { group: 'mailer', token: 'same' };
  await ann[0].call(api.createConsumerGroup, { group: 'mailer' });
  await ann[0].submit(submission);
  const { cursor } = await ann[0].call(api.listEndedJobs, { waitMs });

  const refuse = async (call: Promise<unknown>) => (await getRejection(call)).problem.code;
  expect(await refuse(bob[0].call(api.acquireGroupLease, held))).toBe('NOT_FOUND');
  expect(await bob[0].call(api.deleteConsumerGroup, { group: 'mailer' })).toEqual({ deleted: false });
  expect(await bob[0].call(api.createConsumerGroup, { group: 'mailer' })).toMatchObject({ isNew: true });
  await bob[0].call(api.acquireGroupLease, held);
  await bob[0].call(api.acquireLock, { name: 'mailer', token: 'same' });
  expect(await refuse(bob[0].call(api.acquireLock, { name: 'group-ann/mailer' }))).toBe('REQUEST_INVALID');
  const { lease } = await ann[0].call(api.acquireGroupLease, held);
  expect(lease?.cursor).toMatch(/\.0$/);

  const code = script('import das\ndef map(n):\n    with das.lock("mailer", ttl=30):\n        return n\n');
  await running.node(1).call(api.releaseLock, { name: 'mailer', force: true });
  await bob[0].submit({ ...submission, code });
  expect((await bob[0].call(api.listEndedJobs, { after: 'oldest', waitMs })).jobs).toMatchObject([
    { state: 'succeeded' },
  ]);
  expect(await refuse(bob[0].call(api.listEndedJobs, { after: lease!.cursor }))).toBe('CURSOR_EXPIRED');
  expect(await refuse(bob[0].call(api.commitGroupCursor, { ...held, cursor }))).toBe('CURSOR_EXPIRED');
  await bob[0].call(api.commitGroupCursor, { ...held, release: true });
  expect(await refuse(running.node(1).call(api.commitGroupCursor, held))).toBe('LOCK_LOST');
  expect(await refuse(running.node(1, reader.token).call(api.commitGroupCursor, held))).toBe('SCOPE_MISSING');

  const next = { group: 'mailer', token: 'next' };
  expect(await ann[1].call(api.acquireGroupLease, next)).toEqual({});
  await rotated.call(api.commitGroupCursor, { ...held, release: true });
  expect(await ann[1].call(api.acquireGroupLease, next)).toEqual({ lease });
});

it('a consumer over REST sets a job aside, and finds it again when it is due', async () => {
  const [rest, other] = await createUser('group-cy');
  const group = 'mailer';
  const held = { group, token: 'holder' };
  await rest.call(api.createConsumerGroup, { group });
  await rest.call(api.acquireGroupLease, held);
  await rest.submit(submission);
  const { id: job, cursor } = (await rest.call(api.listEndedJobs, { waitMs })).jobs[0]!;
  const listDue = async () => (await rest.call(api.listSetAsideJobs, { group, due: true })).jobs;

  await rest.call(api.setJobAside, { ...held, job, cursor, error: '\u0001'.repeat(1_000) });
  expect((await rest.call(api.acquireGroupLease, held)).lease?.cursor).toBe(cursor);
  expect(await listDue()).toEqual([]);
  expect(await other.call(api.redeliverSetAsideJobs, { group, job })).toEqual({ jobs: 1 });
  expect(await listDue()).toMatchObject([{ job }]);
  expect(await rest.call(api.removeSetAsideJob, { group, job })).toEqual({ removed: true });
});
