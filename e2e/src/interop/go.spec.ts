// @tier release
import { needs } from '@das/testing/run';
import { base64, compileMs, modes, original, ours, text } from './set-up.js';
import { dropDatagrams } from './packet-filter.js';
import { Namespace } from '../support/namespace.js';
import { Peer, loopbackNetwork } from './peer.mjs';

needs('memberlist');

/** A text that is much larger than a datagram, but can be compressed well. */
const long = 'the same words again and again; '.repeat(6_000);

for (const { mode, key } of modes) {
  describe(`members with libs/cluster/memberlist and with HashiCorp memberlist, compressed, ${mode}`, () => {
    const address = loopbackNetwork();
    const peers = new Map<string, Peer>();
    const our1 = () => peers.get('our-1')!;
    const our2 = () => peers.get('our-2')!;
    const go1 = () => peers.get('go-1')!;
    const go2 = () => peers.get('go-2')!;

    beforeAll(async () => {
      const go = await original();
      for (const [name, program] of Object.entries({ 'our-1': ours, 'our-2': ours, 'go-1': go, 'go-2': go })) {
        const content = { meta: base64(`meta of ${name}`), state: base64(`state of ${name}`) };
        const identity = { name, bind: address(), ...(key && { key }) };
        peers.set(name, await Peer.start(program, { ...identity, ...content, profile: 'lan', compression: true }));
      }
    }, compileMs);
    afterAll(() => Promise.all([...peers.values()].map((peer) => peer.kill())));

    /** Waits until all peers in `by` have received the text. */
    const waitForText = (event: 'message' | 'merged', data: string, by: readonly Peer[]): Promise<unknown> =>
      Promise.all(
        by.map((peer) => peer.until(data.slice(0, 40), (found) => found.event === event && text(found.data) === data)),
      );

    it('can join each other in both directions, and receive the attributes of all members', async () => {
      expect(await our1().ask('join', { to: [go1().address] })).toBe(1);
      expect(await go2().ask('join', { to: [our1().address] })).toBe(1);
      expect(await our2().ask('join', { to: [go2().address] })).toBe(1);
      for (const peer of peers.values()) {
        for (const [name, { address: where }] of peers) {
          const seen = await peer.saw('join', name);
          expect({ address: seen.address, text: text(seen.data) }).toEqual({ address: where, text: `meta of ${name}` });
        }
      }
    });

    it('exchange their states when one of them joins', async () => {
      await waitForText('merged', 'state of our-1', [go1()]);
      await waitForText('merged', 'state of go-1', [our1()]);
      await waitForText('merged', 'state of go-2', [our1()]);
      await waitForText('merged', 'state of our-2', [go2()]);
      const [ofJoiner] = go2()
        .told(['merged'])
        .filter(({ data }) => text(data) === 'state of our-2');
      expect(ofJoiner).toMatchObject({ join: true });
    });

    it('receive a changed state with the next exchange', async () => {
      await our1().ask('state', { data: base64(`ours: ${long}`) });
      await go1().ask('state', { data: base64(`theirs: ${long}`) });
      await our1().ask('join', { to: [go1().address] });
      await waitForText('merged', `ours: ${long}`, [go1()]);
      await waitForText('merged', `theirs: ${long}`, [our1()]);
    });

    it('receive user messages over UDP and TCP', async () => {
      const pairs = [
        [our1(), go1()],
        [go1(), our1()],
      ] as const;
      for (const [sender, receiver] of pairs) {
        const short = `from ${sender.name}`;
        await sender.ask('send', { node: receiver.name, data: base64(short) });
        await sender.ask('send', { node: receiver.name, data: base64(`${short}: ${long}`), reliable: true });
        await waitForText('message', short, [receiver]);
        await waitForText('message', `${short}: ${long}`, [receiver]);
      }
    });

    it.each(['our-1', 'go-1'])('receive the broadcasts of %s', async (name) => {
      const others = [...peers.values()].filter((peer) => peer.name !== name);
      await peers.get(name)!.ask('gossip', { data: base64(`news of ${name}`) });
      // Each message is sent in only four datagrams, to random members. So a member can miss a message. The test sends further messages
      // until each member has received at least one.
      const hasReached = (peer: Peer): boolean =>
        peer.told(['message']).some(({ data }) => text(data).startsWith(`news of ${name}`));
      for (let round = 0; round < 50 && !others.every(hasReached); round += 1) {
        await peers.get(name)!.ask('gossip', { data: base64(`news of ${name}, round ${round}`) });
      }
      expect(others.filter((peer) => !hasReached(peer)).map((peer) => peer.name)).toEqual([]);
    });

    it('receive changed attributes', async () => {
      const news = { 'our-1': 'x'.repeat(512), 'go-1': 'changed there' };
      for (const [name, meta] of Object.entries(news)) {
        await peers.get(name)!.ask('meta', { data: base64(meta) });
        for (const peer of peers.values()) {
          if (peer.name !== name) expect(text((await peer.saw('update', name)).data)).toBe(meta);
        }
      }
    });

    it('suspect a suspended member, which refutes the suspicion when it continues', async () => {
      const from = our2().mark;
      const witnesses = [our1(), our2()].map(async (peer) => {
        await peer.saw('suspect', 'go-1');
        return peer;
      });
      go1().signal('SIGSTOP');
      const witness = await Promise.any(witnesses);
      go1().signal('SIGCONT');
      expect(await witness.saw('refute', 'go-1')).toMatchObject({ state: 'alive' });

      // In the previous step, go-1 possibly suspected our-2 when it continued, and our-2 refuted this suspicion. If another member now
      // suspects the same incarnation of our-2, our-2 does not refute it again. So the test also accepts the earlier refutation (`from`).
      const accused = [go1(), go2()].map((peer) =>
        peer.logged(/Suspect our-2 has failed, no acks received/, { from: peer.mark }),
      );
      our2().signal('SIGSTOP');
      await Promise.any(accused);
      our2().signal('SIGCONT');
      await our2().logged(/^refuted: /, { from });
      for (const peer of peers.values()) expect(peer.told(['leave'])).toEqual([]);
    });

    it('report a killed member as dead, and a member that leaves as left', async () => {
      await go1().kill();
      for (const peer of [our1(), our2()]) expect(await peer.saw('leave', 'go-1')).toMatchObject({ state: 'dead' });
      await go2().saw('leave', 'go-1');
      await our2().ask('leave');
      await go2().saw('leave', 'our-2');
      expect(await our1().saw('leave', 'our-2')).toMatchObject({ state: 'left' });
      await go2().ask('leave');
      expect(await our1().saw('leave', 'go-2')).toMatchObject({ state: 'left' });
    });

    it('can decode all messages of each other', () => {
      const ourNotes = [our1(), our2()].flatMap((peer) => peer.told(['log']).map((note) => note.text ?? ''));
      expect(ourNotes.filter((note) => /^(wire\.|internal|badMember|badVersions|mergeRefused)/.test(note))).toEqual([]);
      const theirs = [go1(), go2()].flatMap((peer) => peer.told(['log']).map((note) => note.text ?? ''));
      const errors = theirs.filter((line) => /\[ERR\]|decode|corrupt|incompatible/.test(line));
      expect(errors.filter((line) => !/i\/o timeout|connection (refused|reset)|EOF/.test(line))).toEqual([]);
    });
  });
}

describe('a member whose UDP packets are all lost', () => {
  needs('root', 'iproute', 'nftables');

  it.each(['libs/cluster/memberlist', 'HashiCorp memberlist'])(
    'stays alive because of probes over TCP (%s)',
    async (library) => {
      const network = await new Namespace('own').open();
      const address = loopbackNetwork();
      const tcpOnlyAddress = address();
      const otherAddress = address();
      const programs = library === 'libs/cluster/memberlist' ? [ours, await original()] : [await original(), ours];
      const [tcpOnlyProgram, otherProgram] = programs.map((program) => network.enter(program)) as [string[], string[]];
      const tcpOnly = await Peer.start(tcpOnlyProgram, { name: 'tcp-only', bind: tcpOnlyAddress, profile: 'lan' });
      const other = await Peer.start(otherProgram, { name: 'other', bind: otherAddress, profile: 'lan' });
      try {
        await tcpOnly.ask('join', { to: [other.address] });
        await other.saw('join', 'tcp-only');
        dropDatagrams(network, tcpOnlyAddress);
        const by = /^udpBroken: |but other probes failed/;
        await Promise.all([tcpOnly.logged(by), other.logged(by)]);
        expect([...tcpOnly.told(['suspect', 'leave']), ...other.told(['suspect', 'leave'])]).toEqual([]);
      } finally {
        await Promise.all([tcpOnly.kill(), other.kill()]);
        network.close();
      }
    },
  );
});
