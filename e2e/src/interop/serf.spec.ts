// @tier release
import { needs } from '@das/testing/run';
import { SerfAgent } from './serf.js';
import { modes, ours } from './set-up.js';
import { Peer, loopbackNetwork } from './peer.mjs';
import { decodeTags, encodeLeaveIntent, encodeTags, serfDelegateVersion } from './serf-wire.js';

needs('serf');

/** Time of Serf's logical clock in a message. It is later than the clocks of all agents, so that they accept the message as the newest. */
const serfTime = 1_000;

for (const { mode, key } of modes) {
  describe(`members with libs/memberlist and Serf agents in one cluster, ${mode}`, () => {
    const address = loopbackNetwork();
    const our = new Map<string, Peer>();
    const serf = new Map<string, SerfAgent>();

    beforeAll(async () => {
      for (const name of ['our-1', 'our-2', 'our-3']) {
        const meta = encodeTags({ made: 'here', name });
        const identity = { name, bind: address(), meta, delegateVersion: serfDelegateVersion };
        our.set(name, await Peer.start(ours, { ...identity, profile: 'lan', ...(key && { key }) }));
      }
      for (const name of ['serf-1', 'serf-2', 'serf-3']) {
        serf.set(name, await SerfAgent.start({ name, bind: address(), key, tags: { made: 'there', name } }));
      }
    });
    afterAll(() => Promise.all([...our.values(), ...serf.values()].map((process) => process.kill())));

    const [our1, our2, our3] = [() => our.get('our-1')!, () => our.get('our-2')!, () => our.get('our-3')!];
    const [serf1, serf2, serf3] = [() => serf.get('serf-1')!, () => serf.get('serf-2')!, () => serf.get('serf-3')!];

    it('can join each other in both directions, and receive the tags of all members', async () => {
      expect(await our1().ask('join', { to: [serf1().address] })).toBe(1);
      expect(await our2().ask('join', { to: [our1().address] })).toBe(1);
      await serf2().command('join', our1().address);
      await serf3().command('join', serf1().address);
      expect(await our3().ask('join', { to: [serf3().address] })).toBe(1);
      for (const peer of our.values()) {
        for (const name of serf.keys()) {
          const { data } = await peer.saw('join', name);
          expect(decodeTags(data)).toEqual({ made: 'there', name });
        }
      }
      for (const agent of serf.values()) {
        for (const name of our.keys()) {
          await agent.saw('Join', name);
          expect(await agent.member(name)).toMatchObject({ status: 'alive', tags: { made: 'here', name } });
        }
      }
    });

    it('receive changed tags', async () => {
      await our1().ask('meta', { data: encodeTags({ made: 'here', speed: 'high' }) });
      await serf1().command('tags', '-set', 'speed=low');
      for (const agent of serf.values()) {
        await agent.saw('Update', 'our-1');
        expect((await agent.member('our-1'))?.tags).toEqual({ made: 'here', speed: 'high' });
      }
      for (const peer of our.values()) {
        const { data } = await peer.saw('update', 'serf-1');
        expect(decodeTags(data)).toEqual({ made: 'there', name: 'serf-1', speed: 'low' });
      }
    });

    it('suspect a suspended member with libs/memberlist, which refutes the suspicion when it continues', async () => {
      const from = our2().mark;
      const accused = [...serf.values()].map((agent) =>
        agent.waitForLog(/Suspect our-2 has failed, no acks received/, { from: agent.mark }),
      );
      our2().signal('SIGSTOP');
      await Promise.any(accused);
      our2().signal('SIGCONT');
      await our2().logged(/^refuted: /, { from });
      for (const agent of serf.values()) {
        expect(await agent.member('our-2')).toMatchObject({ status: 'alive' });
        expect(agent.events.filter(({ text }) => text.includes('EventMemberFailed'))).toEqual([]);
      }
      expect(our1().told(['leave'])).toEqual([]);
    });

    // This test comes after the previous one, because a Serf agent that was suspended can suspect other members when it continues.
    it('suspect a suspended agent, which refutes the suspicion when it continues', async () => {
      const accused = [...our.values()].map(async (peer) => {
        await peer.saw('suspect', 'serf-1');
        return peer;
      });
      serf1().signal('SIGSTOP');
      const witness = await Promise.any(accused);
      serf1().signal('SIGCONT');
      expect(await witness.saw('refute', 'serf-1')).toMatchObject({ state: 'alive' });
      for (const peer of our.values()) expect(peer.told(['leave'])).toEqual([]);
      for (const agent of [serf2(), serf3()]) expect(await agent.member('serf-1')).toMatchObject({ status: 'alive' });
    });

    it('report killed members as dead or failed', async () => {
      await Promise.all([serf3().kill(), our3().kill()]);
      for (const peer of [our1(), our2()]) {
        for (const name of ['serf-3', 'our-3']) expect(await peer.saw('leave', name)).toMatchObject({ state: 'dead' });
      }
      for (const agent of [serf1(), serf2()]) {
        for (const name of ['serf-3', 'our-3']) {
          await agent.saw('Failed', name);
          expect(await agent.member(name)).toMatchObject({ status: 'failed' });
        }
      }
    });

    it('report an agent that leaves as left', async () => {
      await serf2().command('leave');
      await serf2().ended;
      // The agent announces its leave in only four datagrams, so one of the two peers can miss it. A report from one of them is sufficient.
      const reports = [our1(), our2()].map((peer) =>
        peer.until('a leave', ({ event, node, state }) => event === 'leave' && node === 'serf-2' && state === 'left'),
      );
      await Promise.any(reports);
    });

    it('report a member with libs/memberlist as left if it announces this like a Serf agent', async () => {
      // On a busy machine, the agent may still consider our-2 failed. It would then report our-2 as left immediately, without the state
      // `leaving`. So the test first waits until the agent considers our-2 alive.
      await serf1().holds('our-2', 'alive');
      // The members with `libs/memberlist` do not forward this message. So the test sends it directly to a Serf agent.
      await our2().ask('send', { node: 'serf-1', reliable: true, data: encodeLeaveIntent('our-2', serfTime) });
      await serf1().holds('our-2', 'leaving');
      await our2().ask('leave');
      await serf1().saw('Leave', 'our-2');
      expect(await serf1().member('our-2')).toMatchObject({ status: 'left' });
      expect(await our1().saw('leave', 'our-2')).toMatchObject({ state: 'left' });
    });

    it('can decode all messages of each other', async () => {
      const strange = /wire\.|internal|badMember|badVersions/;
      expect([...our.values()].flatMap(({ events }) => events.filter(({ text = '' }) => strange.test(text)))).toEqual(
        [],
      );
      // Errors of sockets are ignored, because suspended and killed members cause them.
      const complaints = serf1().events.filter(({ text }) => /\[ERR\]|decode|corrupt|incompatible/.test(text));
      expect(complaints.filter(({ text }) => !/i\/o timeout|connection (refused|reset)/.test(text))).toEqual([]);
    });
  });
}
