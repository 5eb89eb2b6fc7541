import { type KeysView, type Member, gossipKeys, listMembers, membershipStats } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus, connectNats } from '@das/messaging';
import { SystemClock, createId } from '@das/platform';
import { natsServer } from '@das/testing';
import { startTestApi, testApi } from '../testing/test-api.js';

const key = Buffer.alloc(32, 7).toString('base64');
const newKey = (fingerprint: string, primary: boolean) => ({ fingerprint, primary, bytes: 32 });

/** A fake membership service of one node. */
class FakeMembership {
  readonly asked: string[] = [];
  constructor(readonly bus: TypedServiceBus) {}
  async start(): Promise<void> {
    await this.bus.handle(gossipKeys, async ({ action, key: given }) => {
      this.asked.push(`${action} ${given ?? ''}`.trim());
      return {
        outcome: 'done' as const,
        keys: [newKey('00000000', true), newKey('1a2b3c4d', false)],
      };
    });
  }
}

describe('members and gossip keys by REST', () => {
  const nats = natsServer();
  const api = testApi(nats);
  const nodes: FakeMembership[] = [];

  const connectMembership = async (name: string): Promise<TypedServiceBus> => {
    const connection = await connectNats({ url: nats().url, token: nats().token, name: `membership of ${name}` });
    return new TypedServiceBus(
      connection,
      { node: parseNodeId(name), service: 'membership' },
      new SystemClock(),
      createId,
    );
  };

  beforeAll(async () => {
    for (const name of ['node-1', 'node-2']) nodes.push(new FakeMembership(await connectMembership(name)));
    await Promise.all(nodes.map((node) => node.start()));
  });
  afterAll(() => Promise.all(nodes.map(({ bus }) => bus.close())));
  beforeEach(() => {
    for (const node of nodes) node.asked.length = 0;
  });

  const get = (path: string) => api.rest.get(path);
  const post = (body: unknown) => api.rest.post('/v1/gossip/keys').send(body as object);
  const outcomes = ({ nodes: all }: KeysView) => all.map(({ node, outcome }) => `${node} ${outcome}`);

  it('lists the members', async () => {
    const { body } = await api.passTimeFor(get('/v1/members'));
    expect(body).toMatchObject({
      reportedBy: 'node-1',
      members: [{ node: 'node-1', services: ['executor', 'membership'] }, { node: 'node-2' }],
    });
    expect(body.gossip).toBeUndefined();
    const stats = {
      node: parseNodeId('node-1'),
      address: '127.0.0.1:2',
      profile: 'cluster',
      label: '',
      encrypted: true,
      healthScore: 0,
    };
    const counts = { members: { alive: 2, suspect: 0, dead: 0, left: 0 }, notes: { paused: 1 } };
    const stop = await api.bus.handle(membershipStats, async () => ({ ...stats, ...counts }));
    expect((await get('/v1/members')).body.gossip).toEqual({ ...stats, ...counts });
    stop();
    expect((await get('/v1/members?x=1')).status).toBe(400);
  });

  it('queries every available member, and returns each member with its outcome', async () => {
    const listed = (await get('/v1/gossip/keys')).body as KeysView;
    expect(listed.complete).toBe(true);
    expect(outcomes(listed)).toEqual(['node-1 done', 'node-2 done']);
  });

  it('installs a new key everywhere before any member uses it, and then removes the old ones', async () => {
    const { status, body } = await post({ key });
    expect({ status, complete: body.complete }).toEqual({ status: 200, complete: true });
    const steps = [`install ${key}`, expect.stringMatching(/^use \w{8}$/), 'remove 00000000', 'remove 1a2b3c4d'];
    for (const node of nodes) expect(node.asked).toEqual(steps);
  });

  it.each([
    [{ key: 'c2hvcnQ=' }, 'key', 'base64 of 16, 24 or 32 bytes'],
    [{ key: '1a2b3c4d' }, 'key', 'base64 of 16, 24 or 32 bytes'],
    [{ key: 1 }, 'key', 'string'],
    [{ key, more: 1 }, 'more', 'schema'],
  ])('rejects %j, and names the invalid field', async (body, field, expected) => {
    const answer = await post(body);
    expect(answer.status).toBe(400);
    expect(answer.body).toMatchObject({
      code: 'REQUEST_INVALID',
      field,
      expected: expect.stringContaining(expected) as string,
    });
    expect(nodes.flatMap(({ asked }) => asked)).toEqual([]);
  });

  it('shows an example if a change is malformed, over REST and NATS', async () => {
    const hint = 'send a value like {"key":"<base64>"}';
    expect((await post({ key: 1 })).body).toMatchObject({ hint });
    expect(await api.ask('das.v1.gossip-keys.change.me', { key: 1 })).toMatchObject({ hint });
  });

  it('rejects invalid JSON, and a body that is too large', async () => {
    const send = (text: string) => api.rest.post('/v1/gossip/keys').type('application/json').send(text);
    expect((await send('{')).body).toMatchObject({ status: 400, code: 'REQUEST_INVALID' });
    expect((await send(JSON.stringify({ key: 'x'.repeat(2_000) }))).body).toMatchObject({ status: 413 });
  });

  it('names members that do not reply, and foreign members', async () => {
    const { body } = await api.bus.request(listMembers, {});
    const silent = { ...body.members[0]!, node: parseNodeId('node-3') };
    const { version: _, ...foreign } = { ...body.members[0]!, node: parseNodeId('agent') };
    const gone = { ...silent, node: parseNodeId('node-4'), state: 'dead' as const };
    const other = await startTestApi(nats(), { DAS_NODE: 'node-9' });
    const stop = await connectMembership('node-9');
    let present: Member[] = [...body.members, silent, foreign, gone];
    await stop.handle(listMembers, async () => ({ members: present }));
    const ask = (path: string, sent?: object) =>
      other.passTimeFor(sent === undefined ? other.rest.get(path) : other.rest.post(path).send(sent));
    try {
      const view = (await ask('/v1/gossip/keys')).body as KeysView;
      expect(view.complete).toBe(false);
      expect(outcomes(view)).toEqual(['agent foreign', 'node-1 done', 'node-2 done', 'node-3 unreachable']);
      expect((await ask('/v1/gossip/keys', { key })).body.complete).toBe(false);
      expect(nodes[0]!.asked).toEqual(['list', `install ${key}`]);
      present = [...body.members, foreign];
      const given = (await ask('/v1/gossip/keys', { key })).body as KeysView;
      expect(outcomes(given)).toEqual(['agent foreign', 'node-1 done', 'node-2 done']);
      expect(
        ((await ask('/v1/nodes')).body as { nodes: { name: string }[] }).nodes.map(({ name }) => name),
      ).not.toContain('agent');
    } finally {
      await stop.close();
      await other.close();
    }
  });
});
