import { encodeAscii } from '../../testing/golden.fixture.js';
import { createAddress, vsn } from '../../testing/single-node.fixture.js';
import { Bench } from '../../testing/bench.fixture.js';
import type { MessageOf } from '../codec/message.js';

const choice = { probeChoice: 16, probeIntervalMs: 1_000, probePeriodMs: 300, probeTimeoutMs: 100 };

const createPing = (peer: number): MessageOf<'ping'> => ({
  kind: 'ping',
  seqNo: 70 + peer,
  node: 'me',
  sourceNode: `p${peer}`,
  sourceAddr: createAddress(peer).addr,
  sourcePort: createAddress(peer).port,
});
/** Waits for `times` probes, and sends an ack for each. Calls `before` before each probe. Returns the probed peers in order. */
function ackProbes(bench: Bench, times: number, before: (n: number) => void = () => undefined): number[] {
  return Array.from({ length: times }, (_, n) => {
    before(n);
    const { to, seqNo } = bench.waitForPing();
    bench.hear({ kind: 'ack', seqNo, payload: encodeAscii('') }, createAddress(to));
    return to;
  });
}
const suspect = (bench: Bench, peer: number, from: number) =>
  bench.hear({ kind: 'suspect', incarnation: 1, node: `p${peer}`, from: `p${from}` }, createAddress(from));

describe('the target of a probe', () => {
  it('is the member without contact for the longest time, and a received ping counts as contact', () => {
    const bench = new Bench(4, choice);
    ackProbes(bench, 4);
    const contacted = [2, 3, 4];
    const [next] = ackProbes(bench, 1, () =>
      contacted.forEach((peer) => bench.hear(createPing(peer), createAddress(peer))),
    );
    expect(next).toBe(5);
  });

  it('ignores pings from an address that does not belong to the member', () => {
    const bench = new Bench(3, choice);
    ackProbes(bench, 3);
    const [lastProbed] = ackProbes(bench, 1);
    const others = [2, 3, 4].filter((peer) => peer !== lastProbed);
    for (const peer of [...others, ...others]) bench.hear(createPing(peer), createAddress(9));
    bench.hear({ ...createPing(99), sourceNode: 'stranger' }, createAddress(99));
    expect(others).toContain(ackProbes(bench, 1)[0]);
    expect(
      Array.from({ length: 40 }, (_, peer) => bench.node.evidence.getLastContact(`p${peer}`)).filter(Number.isFinite),
    ).toHaveLength(3);
    expect(bench.node.evidence.getLastContact('stranger')).toBe(Number.NEGATIVE_INFINITY);
  });

  it('is every member once per round, even a member with constant contact', () => {
    const bench = new Bench(4, choice);
    const rounds = Array.from({ length: 6 }, () =>
      ackProbes(bench, 4, () => bench.hear(createPing(2), createAddress(2))).sort(),
    );
    expect(rounds).toEqual(rounds.map(() => [2, 3, 4, 5]));
  });

  it('is the next member of the list if `probeChoice` is 1, regardless of contacts', () => {
    const order = (hasContact: boolean) => {
      const bench = new Bench(5, { ...choice, probeChoice: 1 });
      return ackProbes(bench, 5, () => hasContact && bench.hear(createPing(3), createAddress(3)));
    };
    expect(order(true)).toEqual(order(false));
  });
});

describe('a contact', () => {
  const few = { ...choice, probeChoice: 2 };
  /**
   * Compares two nodes. `next` is the peer that a node without contacts probes first. The other node had contact with this peer `ms` ago,
   * and `first` is the peer that it probes first.
   */
  const firstAfter = (ms: number) => {
    const [next = 0] = ackProbes(new Bench(8, few), 1);
    const bench = new Bench(8, few);
    bench.hear(createPing(next), createAddress(next));
    bench.now += ms;
    return { next, first: ackProbes(bench, 1)[0] };
  };

  it('counts for `probeChoice` probe intervals', () => {
    const fresh = firstAfter(0);
    const old = firstAfter(2 * few.probeIntervalMs + 1);
    expect(fresh.first).not.toBe(fresh.next);
    expect(old.first).toBe(old.next);
  });
});

describe('a complete probe', () => {
  it('ends after `probePeriodMs`, not when the next probe is due, and the suspicion lasts a multiple of this period', () => {
    const bench = new Bench(3, choice);
    const { to, at: began } = bench.waitForPing();
    bench.pass(began + 298 - bench.now);
    expect(bench.getState(to)).toBe('alive');
    bench.pass(4);
    expect(bench.getState(to)).toBe('suspect');
    for (const from of [2, 3, 4].filter((peer) => peer !== to)) suspect(bench, to, from);
    bench.pass(4 * 300 - 10);
    expect(bench.getState(to)).toBe('suspect');
    bench.pass(20);
    expect(bench.getState(to)).toBe('dead');
  });
});

describe('a suspicion by another member', () => {
  it('is checked at once, and confirmed if there is no ack', () => {
    const bench = new Bench(4, choice);
    ackProbes(bench, 1);
    const before = bench.sent.length;
    suspect(bench, 3, 2);
    expect(bench.listSentSince(before)).toEqual(['ping+suspect → 3']);
    bench.pass(320);
    expect(bench.node.suspicions.get('p3')?.confirmations).toBe(1);
  });

  it('is not checked if it is repeated, during another probe, or if `probeChoice` is 1', () => {
    const again = new Bench(4, choice);
    suspect(again, 3, 2);
    again.pass(400);
    const before = again.sent.length;
    suspect(again, 3, 4);
    const busy = new Bench(4, choice);
    const { to } = busy.waitForPing();
    const other = to === 3 ? 4 : 3;
    const during = busy.sent.length;
    suspect(busy, other, 2);
    const plain = new Bench(4, { ...choice, probeChoice: 1 });
    const first = plain.sent.length;
    suspect(plain, 3, 2);
    expect(again.listSentSince(before)).toEqual([]);
    expect(busy.listSentSince(during)).toEqual([]);
    expect(plain.listSentSince(first)).toEqual([]);
  });

  it('is checked by about six members in a cluster of any size', () => {
    // In a real cluster, a suspicion reaches every member, and each one checks it with a small probability. This test has only one node,
    // which receives as many suspicions as there are members. So the expected number of checks is the same.
    const checks = [80, 120, 160, 200, 240].map((members) => {
      const bench = new Bench(members, choice);
      const before = bench.sent.length;
      for (let peer = 2; peer < members + 2; peer++) {
        suspect(bench, peer, 250);
        bench.node.probe = undefined;
      }
      return bench.listSentSince(before).length;
    });
    const mean = checks.reduce((sum, some) => sum + some, 0) / checks.length;
    expect(mean).toBeGreaterThan(3);
    expect(mean).toBeLessThan(10);
  });
});

describe('a member that suspects another one', () => {
  const reminders = (bench: Bench, since: number) =>
    bench.listSentSince(since).filter((sent) => sent === 'suspect → 2');

  it('reminds the suspect once per period until it refutes', () => {
    const bench = new Bench(1, choice);
    bench.waitForPing();
    bench.pass(302);
    expect(bench.getState(2)).toBe('suspect');
    const before = bench.sent.length;
    bench.pass(900);
    expect(reminders(bench, before)).toHaveLength(3);
    bench.hear(
      { kind: 'alive', node: 'p2', incarnation: 2, ...createAddress(2), meta: undefined, vsn },
      createAddress(2),
    );
    const after = bench.sent.length;
    bench.pass(600);
    expect(bench.getState(2)).toBe('alive');
    expect(reminders(bench, after)).toEqual([]);
  });

  it('sends no separate reminders if `probeChoice` is 1', () => {
    const bench = new Bench(1, { ...choice, probeChoice: 1 });
    bench.waitForPing();
    bench.pass(1_200);
    expect(bench.getState(2)).toBe('suspect');
    expect(reminders(bench, 0)).toEqual([]);
  });
});
