import { checkKeyChange } from '@das/api';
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
  fingerprint = '';
  installed = true;
  readonly asked: string[] = [];
  constructor(readonly bus: TypedServiceBus) {}
  async start(): Promise<void> {
    await this.bus.handle(gossipKeys, async ({ action, key: given }) => {
      this.asked.push(`${action} ${given ?? ''}`.trim());
      return {
        outcome: 'done' as const,
        keys: [newKey('00000000', true), ...(this.installed ? [newKey('1a2b3c4d', false)] : [])],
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
    for (const node of nodes) Object.assign(node, { installed: true, asked: [] });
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
    expect([listed.complete, outcomes(listed)]).toEqual([true, ['node-1 done', 'node-2 done']]);
    const { status, body } = await post({ action: 'install', key });
    expect([status, body.complete]).toEqual([200, true]);
    for (const node of nodes) expect(node.asked).toEqual(['list', `install ${key}`]);
  });

  it('selects a key only if every available member has it', async () => {
    expect((await post({ action: 'use', key: '1a2b3c4d' })).body.complete).toBe(true);
    nodes[1]!.installed = false;
    nodes[1]!.asked.length = 0;
    const { status, body } = await post({ action: 'use', key: '1a2b3c4d' });
    expect([status, body.code]).toEqual([409, 'GOSSIP_KEY_NOT_INSTALLED']);
    expect(body.detail).toContain('node-2');
    expect(body.detail).not.toContain('node-1');
    expect(nodes[1]!.asked).toEqual(['list']);
  });

  it('does not remove a key that a member encrypts with', async () => {
    const { status, body } = await post({ action: 'remove', key: '00000000' });
    expect([status, body.code]).toEqual([409, 'GOSSIP_KEY_IN_USE']);
    expect((await post({ action: 'remove', key: '1a2b3c4d' })).status).toBe(200);
  });

  it.each([
    [{ action: 'install', key: 'c2hvcnQ=' }, 'key', 'base64 of 16, 24 or 32 bytes'],
    [{ action: 'install', key: '1a2b3c4d' }, 'key', 'base64 of 16, 24 or 32 bytes'],
    [{ action: 'list', key }, 'action', 'one of'],
    [{ action: 'use' }, 'key', 'string'],
    [{ action: 'use', key, more: 1 }, 'more', 'schema'],
    [{ action: 'use', key, foreign: 'maybe' }, 'foreign', 'changed'],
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
    const hint = 'send a value like {"action":"install","key":"<base64>"}';
    expect((await post({ action: 'use' })).body).toMatchObject({ hint });
    expect(await api.ask('das.v1.gossip-keys.change.me', { action: 'use' })).toMatchObject({ hint });
  });

  it('rejects invalid JSON, and a body that is too large', async () => {
    const send = (text: string) => api.rest.post('/v1/gossip/keys').type('application/json').send(text);
    expect((await send('{')).body).toMatchObject({ status: 400, code: 'REQUEST_INVALID' });
    expect((await send(JSON.stringify({ action: 'x'.repeat(2_000) }))).body).toMatchObject({ status: 413 });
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
      const refused = (await ask('/v1/gossip/keys', { action: 'use', key: '1a2b3c4d' })).body as { detail: string };
      expect(refused.detail).toContain('agent (foreign), node-3 (no reply)');
      const remove = { action: 'remove', key: '1a2b3c4d' };
      const unknown = (await ask('/v1/gossip/keys', remove)).body as { code: string; detail: string };
      expect([unknown.code, unknown.detail]).toEqual([
        'GOSSIP_KEY_IN_USE',
        'key 1a2b3c4d may still encrypt on agent (foreign), node-3 (no reply)',
      ]);
      present = [...body.members, foreign];
      const beside = (await ask('/v1/gossip/keys', { action: 'use', key: '1a2b3c4d' })).body as { hint: string };
      expect(beside.hint).toContain('--foreign-changed ("foreign":"changed")');
      for (const action of ['use', 'remove']) {
        const vouched = (await ask('/v1/gossip/keys', { action, key: '1a2b3c4d', foreign: 'changed' }))
          .body as KeysView;
        expect([vouched.complete, outcomes(vouched)]).toEqual([true, ['agent foreign', 'node-1 done', 'node-2 done']]);
      }
      expect(
        ((await ask('/v1/nodes')).body as { nodes: { name: string }[] }).nodes.map(({ name }) => name),
      ).not.toContain('agent');
    } finally {
      await stop.close();
      await other.close();
    }
  });
});

it('allows the removal of a key that no member has', () => {
  const node = { node: parseNodeId('a'), outcome: 'done' as const, keys: [newKey('00000000', true)] };
  expect(() => checkKeyChange({ action: 'remove' }, 'ffffffff', [node])).not.toThrow();
  expect(() => checkKeyChange({ action: 'use' }, 'ffffffff', [node])).toThrow('ffffffff');
});
