// @tier release
import { needs } from '@das/testing/run';
import { compileMs, original, ours } from './set-up.js';
import { countLost, losePackets } from './packet-filter.js';
import { Namespace } from '../support/namespace.js';
import { Peer, loopbackNetwork } from './peer.mjs';

needs('memberlist', 'root', 'iproute', 'nftables');

const stableMs = 120_000;
const lossPercent = 10;
/**
 * The test is valid only if at least this number of packets was lost. Six members exchange about 40 packets per second, so hundreds are
 * normally lost.
 */
const lostMin = 100;

describe('three members with libs/memberlist and three with HashiCorp memberlist, with 10 % packet loss', () => {
  const network = new Namespace('own');
  const peers: Peer[] = [];

  beforeAll(async () => {
    await network.open();
    const address = loopbackNetwork();
    const go = await original();
    for (const index of [1, 2, 3]) {
      for (const [kind, program] of Object.entries({ our: ours, go })) {
        const options = { name: `${kind}-${index}`, bind: address(), profile: 'lan' as const };
        peers.push(await Peer.start(network.enter(program), options));
      }
    }
    const [first, ...others] = peers;
    for (const peer of others) await peer.ask('join', { to: [first!.address] });
    await Promise.all(peers.flatMap((peer) => peers.map(({ name }) => peer.saw('join', name))));
  }, compileMs);
  afterAll(async () => {
    await Promise.all(peers.map((peer) => peer.kill()));
    network.close();
  });

  it(
    'declare no running member dead for two minutes, and then detect killed members',
    async () => {
      losePackets(network, lossPercent);
      const deaths = peers.map((peer) =>
        peer
          .until('a death', ({ event }) => event === 'leave', { limitMs: stableMs })
          .then(
            ({ node }) => `${peer.name} lost ${node}`,
            () => undefined,
          ),
      );
      expect(await Promise.all(deaths)).toEqual(peers.map(() => undefined));
      const lost = countLost(network);
      expect(lost).toBeGreaterThan(lostMin);
      for (const peer of peers) expect(await peer.ask('members')).toHaveLength(peers.length);
      const accused = peers.flatMap((peer) => peer.told(['suspect'])).length;
      process.stdout.write(
        `${lost} packets lost, ${accused} suspicions reported by libs/memberlist, no member declared dead\n`,
      );

      const victims = peers.slice(-2);
      await Promise.all(victims.map((victim) => victim.kill()));
      for (const peer of peers.slice(0, -2)) {
        for (const { name } of victims) await peer.saw('leave', name);
      }
    },
    stableMs * 2,
  );
});
