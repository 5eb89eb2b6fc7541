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
