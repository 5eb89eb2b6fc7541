/// <reference types="jest" />
import type { RequestOf, createToken } from '@das/contracts';
import { type NewScenario, type Scenario, node1, node2, sha256 } from './scenario.js';

const tokenHash = sha256('the token of the cluster');
const id = 'abcdefghij';
const hash = sha256('a token');
const createKey = (letter: string): string => 'U'.padEnd(56, letter);
const failsWith = (promise: Promise<unknown>, code: string) => expect(promise).rejects.toMatchObject({ code });

export function accessRules(given: NewScenario): void {
  let s: Scenario;
  const create = (more: Partial<RequestOf<typeof createToken>> = {}) =>
    s.store.createToken({ tokenHash, id, hash, user: 'ann', scopes: ['submit'], note: '', ...more });
  const prepare = async (): Promise<void> => {
    s = await given();
    await s.store.setClusterToken(tokenHash);
  };

  describe('tokens', () => {
    beforeEach(prepare);

    it('are created once, found by hash and ID, and revoked once', async () => {
      const natsKey = createKey('A');
      const token = { id, user: 'ann', scopes: ['submit'], createdBy: 'admin', state: 'valid', natsKey };
      for (const _ of [1, 2]) expect(await create({ natsKey })).toMatchObject({ token });
      await failsWith(create({ hash: sha256('another') }), 'REQUEST_INVALID');
      for (const key of [{ id }, { hash }]) expect(await s.other.findToken(key)).toMatchObject({ token });
      for (const isFirst of [true, false])
        expect(await s.other.revokeToken({ tokenHash, id })).toMatchObject({
          isFirst,
          token: { state: 'revoked' },
        });
      expect((await s.store.listTokens({})).tokens).toMatchObject([{ id: 'cluster' }, { id, state: 'revoked' }]);
    });

    it('cannot have the key of a node', async () => {
      await s.store.registerNode({ name: node1, role: 'authority', natsKey: createKey('B') });
      await failsWith(create({ natsKey: createKey('B') }), 'REQUEST_INVALID');
    });

    it('are changed only with the token hash of an admin', async () => {
      await create();
      await failsWith(create({ tokenHash: hash, id: 'bbbbbbbbbb', hash: sha256('another') }), 'UNAUTHORIZED');
      await failsWith(s.store.revokeToken({ tokenHash: hash, id }), 'UNAUTHORIZED');
      await failsWith(s.store.revokeToken({ tokenHash, id: 'cluster' }), 'REQUEST_INVALID');
      await s.store.setClusterToken(sha256('a new one'));
      await failsWith(s.store.revokeToken({ tokenHash, id }), 'UNAUTHORIZED');
    });
  });

  describe('nodes', () => {
    beforeEach(prepare);
    const invite = (usesLeft?: number) => create({ scopes: ['join'], nodeRole: 'worker', usesLeft });
    const admit = (letter: string, name = node2) => s.other.admitNode({ name, natsKey: createKey(letter), hash });

    const list = async () => (await s.store.listNodeRows({})).nodes;
    const report = { version: '1', restUrl: 'https://a' };

    it('are listed from their admission, and cannot take the ID of another node', async () => {
      const permit = { slots: 2, labels: { zone: 'a' } };
      const uuid = '0b1c2d3e-0000-4000-8000-000000000000';
      const first = { name: node1, role: 'authority', natsKey: createKey('B') } as const;
      await invite();
      await s.store.admitNode({ name: node2, natsKey: createKey('A'), hash, permit });
      expect(await s.store.reportNode({ node: node1, report })).toEqual({ isListed: false });
      expect(await list()).toMatchObject([{ name: node2, invitation: id, permit, seenAt: expect.any(Number) }]);
      await s.store.registerNode(first);
      for (const node of [node1, node2]) await s.store.reportNode({ node, id: uuid, report });
      await s.store.registerNode(first);
      expect((await list()).map((row) => [row.id, row.report])).toEqual([
        [uuid, report],
        [undefined, report],
      ]);
      expect((await s.store.listNodeRows({ after: node1 })).nodes).toMatchObject([{ name: node2 }]);
      expect(await s.store.removeNode({ name: node1, tokenHash })).toEqual({
        role: 'authority',
        revokedKeys: [],
      });
      expect(await list()).toMatchObject([{ name: node2 }]);
    });

    it('combine the reports of their services, until a membership service reports for the node', async () => {
      expect(await s.store.reportNode({ node: node1, service: 'executor', report })).toEqual({ isListed: false });
      await s.store.registerNode({ name: node1, role: 'authority', natsKey: createKey('B') });
      await Promise.all([
        s.store.reportNode({ node: node1, service: 'executor', report: { version: '1', slots: 2, hasLeft: true } }),
        s.other.reportNode({ node: node1, service: 'job-splitter', report }),
      ]);
      const [row] = await list();
      expect(row?.report).toEqual({ ...report, slots: 2 });
      expect(row?.instances).toHaveLength(2);
      expect(row?.instances?.filter(({ state }) => state === 'left')).toEqual([{ service: 'executor', state: 'left' }]);
      await s.store.reportNode({ node: node1, report });
      expect((await list())[0]?.instances).toBeUndefined();
    });

    it.each([true, false])(
      'lose their row and key at their end only if they are temporary (in order: %s)',
      async (hasLeft) => {
        const natsKey = createKey('A');
        const permit = { slots: 1, labels: { temporary: 'slurm-1' } };
        await invite();
        await admit('B', node1);
        await s.store.admitNode({ name: node2, natsKey, hash, permit });
        expect(await s.store.retireNodes({ revoked: [], silentMs: 600_000 })).toEqual({ keys: [] });
        for (const node of [node1, node2]) await s.store.reportNode({ node, report: { ...report, hasLeft } });
        expect(await s.store.retireNodes({ revoked: [], silentMs: hasLeft ? undefined : 0 })).toEqual({
          keys: [natsKey],
        });
        expect(await s.store.retireNodes({ revoked: [], name: node1 })).toEqual({ keys: [] });
        expect(await s.store.retireNodes({ revoked: [], name: node2 })).toEqual({ keys: [natsKey] });
        expect(await s.store.retireNodes({ revoked: [natsKey] })).toEqual({ keys: [] });
        expect(await list()).toMatchObject([{ name: node1 }]);
        await failsWith(admit('A'), 'NODE_REMOVED');
        await admit('C');
        expect(await s.store.removeNode({ name: node1, tokenHash })).toMatchObject({
          revokedKeys: [createKey('B')],
        });
      },
    );

    it('use an invitation once, even at the same time', async () => {
      await invite(1);
      const replies = await Promise.allSettled([admit('A', node1), admit('B', node2)]);
      expect(replies.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    });

    it('become a server only with an invitation for a server, and can take the name of an earlier one', async () => {
      await invite();
      const server = { name: node2, natsKey: createKey('A'), hash: sha256('for a server'), isServer: true };
      await create({ id: 'bbbbbbbbbb', hash: server.hash, scopes: ['join'], nodeRole: 'authority', usesLeft: 1 });
      await failsWith(s.other.admitNode({ ...server, hash }), 'INVITATION_INVALID');
      await failsWith(s.other.admitNode({ ...server, isServer: false }), 'INVITATION_INVALID');
      await admit('C', node1);
      await failsWith(s.other.admitNode({ ...server, name: node1 }), 'NODE_NAME_TAKEN');
      await s.store.registerNode({ name: node2, role: 'authority', natsKey: createKey('B') });
      for (const _ of [1, 2]) expect(await s.other.admitNode(server)).toEqual({ role: 'authority' });
      expect(await s.store.findNode({ name: node2 })).toMatchObject({ node: { natsKey: server.natsKey } });
      await failsWith(s.other.admitNode({ ...server, natsKey: createKey('D') }), 'INVITATION_INVALID');
    });

    it('keep their name until they are removed, and their key and invitation stay revoked', async () => {
      await invite();
      for (const _ of [1, 2]) expect(await admit('A')).toEqual({ role: 'worker' });
      await failsWith(admit('B'), 'NODE_NAME_TAKEN');
      await failsWith(
        s.store.registerNode({ name: node2, role: 'authority', natsKey: createKey('B') }),
        'NODE_NAME_TAKEN',
      );
      await failsWith(s.store.removeNode({ name: node2, tokenHash: hash }), 'UNAUTHORIZED');
      for (const wasRemoved of [undefined, true])
        expect(await s.store.removeNode({ name: node2, tokenHash })).toEqual({
          wasRemoved,
          role: 'worker',
          revokedKeys: [createKey('A')],
        });
      expect(await s.store.findNode({ name: node2 })).toEqual({});
      await failsWith(admit('B'), 'INVITATION_INVALID');
      const fresh = sha256('another invitation');
      await create({ id: 'bbbbbbbbbb', hash: fresh, scopes: ['join'], nodeRole: 'worker' });
      await failsWith(s.other.admitNode({ name: node2, natsKey: createKey('A'), hash: fresh }), 'NODE_REMOVED');
      await s.other.admitNode({ name: node2, natsKey: createKey('B'), hash: fresh });
      expect(await s.store.findNode({ name: node2 })).toMatchObject({ node: { natsKey: createKey('B') } });
    });
  });
}
