// @tier release
import { needs } from '@das/testing/run';
import { base64, compileMs, modes, original, ours, text } from './set-up.js';
import { Peer, loopbackNetwork, type PeerOptions } from './peer.mjs';
import { SerfAgent } from './serf.js';

needs('memberlist', 'serf');

const [plain, encrypted] = modes;
/** Version of the protocol that Serf uses inside of memberlist. */
const serfDelegateVersion = [2, 5, 5] as const;
const otherKey = 'ab'.repeat(32);

for (const { mode, key } of [plain, encrypted]) {
  describe(`a cluster with libs/cluster/memberlist and HashiCorp memberlist, ${mode}, is not disturbed by`, () => {
    const address = loopbackNetwork();
    let go: string[];
    let our1: Peer;
    let go1: Peer;
    let strangers: Peer[] = [];
    let from = { our1: 0, go1: 0 };
    const start = (program: readonly string[], options: Partial<PeerOptions> & { name: string }): Promise<Peer> =>
      Peer.start(program, { bind: address(), profile: 'lan', ...options });

    beforeAll(async () => {
      go = await original();
      our1 = await start(ours, { name: 'our-1', ...(key && { key }) });
      go1 = await start(go, { name: 'go-1', ...(key && { key }) });
      await our1.ask('join', { to: [go1.address] });
      await Promise.all([our1.saw('join', 'go-1'), go1.saw('join', 'our-1')]);
    }, compileMs);
    beforeEach(() => {
      from = { our1: our1.mark, go1: go1.mark };
    });
    afterEach(async () => {
      await Promise.all(strangers.map((stranger) => stranger.kill()));
      strangers = [];
    });
    afterAll(() => Promise.all([our1, go1].map((peer) => peer.kill())));

    async function stranger(
      program: readonly string[],
      options: Partial<PeerOptions> & { name: string },
    ): Promise<Peer> {
      const peer = await start(program, options);
      strangers.push(peer);
      return peer;
    }

    /** Checks that our-1 and go-1 still exchange attributes, and that no member has joined or left since the test started. */
    async function expectUndisturbed(): Promise<void> {
      for (const [sender, receiver] of [
        [our1, go1],
        [go1, our1],
      ] as const) {
        const meta = `sent at ${sender.mark}`;
        await sender.ask('meta', { data: base64(meta) });
        await receiver.until(
          meta,
          ({ event, node, data }) => event === 'update' && node === sender.name && text(data) === meta,
        );
        expect((await receiver.ask('members')).map(({ name }) => name).sort()).toEqual(['go-1', 'our-1']);
      }
      expect([...our1.told(['join', 'leave'], from.our1), ...go1.told(['join', 'leave'], from.go1)]).toEqual([]);
    }

    it.each([
      ['key', { key: otherKey }, key === undefined ? /^wire\./ : /^wire\.decrypt: /],
      ['label', { label: 'elsewhere', ...(key && { key }) }, /^wire\.label: /],
    ])('a member with libs/cluster/memberlist and another %s', async (_, options, note) => {
      const intruder = await stranger(ours, { name: 'intruder', ...options });
      await expect(intruder.ask('join', { to: [go1.address] })).rejects.toThrow(/could not join/);
      await expect(intruder.ask('join', { to: [our1.address] })).rejects.toThrow(/could not join/);
      await our1.logged(note, { from: from.our1 });
      expect(await intruder.ask('members')).toHaveLength(1);
      await expectUndisturbed();
    });

    it('a member with HashiCorp memberlist and another key', async () => {
      const intruder = await stranger(go, { name: 'intruder', key: otherKey });
      await expect(intruder.ask('join', { to: [our1.address] })).rejects.toThrow();
      await our1.logged(key === undefined ? /^wire\./ : /^wire\.decrypt: /, { from: from.our1 });
      expect(await intruder.ask('members')).toHaveLength(1);
      await expectUndisturbed();
    });

    it('a member with libs/cluster/memberlist and the name of another member', async () => {
      const intruder = await stranger(ours, { name: 'go-1', ...(key && { key }) });
      // The join may succeed from the intruder's point of view, so the test does not require an error. But the other members must ignore
      // the intruder.
      await intruder.ask('join', { to: [our1.address] }).catch(() => undefined);
      await our1.saw('conflict', 'go-1', { from: from.our1 });
      await expectUndisturbed();
    });

    it('a member with HashiCorp memberlist and the name of another member', async () => {
      const intruder = await stranger(go, { name: 'our-1', ...(key && { key }) });
      await intruder.ask('join', { to: [go1.address] }).catch(() => undefined);
      await go1.logged(/Conflicting address for our-1/, { from: from.go1 });
      await expectUndisturbed();
    });
  });
}

describe('a Serf agent', () => {
  it('rejects members with another delegate protocol or another key, and accepts compatible members', async () => {
    const address = loopbackNetwork();
    const { key } = encrypted;
    const agent = await SerfAgent.start({ name: 'serf-1', bind: address(), key });
    const peers: Peer[] = [];
    const start = async (options: Partial<PeerOptions> & { name: string }): Promise<Peer> => {
      const peer = await Peer.start(ours, { bind: address(), profile: 'lan', key, ...options });
      peers.push(peer);
      return peer;
    };
    try {
      const incompatible = await start({ name: 'incompatible' });
      await expect(incompatible.ask('join', { to: [agent.address] })).rejects.toThrow(/delegate protocol version/);
      const otherKeyPeer = await start({ name: 'otherKeyPeer', key: otherKey, delegateVersion: serfDelegateVersion });
      await expect(otherKeyPeer.ask('join', { to: [agent.address] })).rejects.toThrow(/could not join/);
      const compatible = await start({ name: 'compatible', delegateVersion: serfDelegateVersion });
      await compatible.ask('join', { to: [agent.address] });
      await agent.waitForLog(/EventMemberJoin: compatible/);
      expect((await agent.members()).map(({ name }) => name).sort()).toEqual(['compatible', 'serf-1']);
    } finally {
      await Promise.all([agent, ...peers].map((process) => process.kill()));
    }
  });
});
