import { Probe, toNodeId } from '../testing/probe.js';
import { lease } from './lease.js';
import type { ElectorState } from './state.js';

const a = toNodeId('a');
const b = toNodeId('b');
const c = toNodeId('c');

/** Returns node `b`, which follows `a` in term 1. */
function createFollower(): Probe<ElectorState> {
  const probe = new Probe(lease);
  probe.feed({ kind: 'message', message: { kind: 'coordinator', leader: a, term: 1, resigned: false } });
  return probe;
}
const resign = (probe: Probe<ElectorState>, to = b) =>
  probe.feed({ kind: 'message', message: { kind: 'coordinator', leader: a, term: 1, resigned: true, to } });

describe('a node with the strategy lease', () => {
  it('asks for the term of a silent leader at a constant interval, until the term has expired', () => {
    const probe = createFollower();
    for (const now of [1_000, 1_600, 2_200, 2_800]) {
      expect(probe.advanceTo(now).fireTimer('election')).toEqual([{ kind: 'claimTerm', above: 1, ifExpired: true }]);
      probe.feed({ kind: 'termClaimed', above: 1, granted: false, term: 1, leader: a });
    }
    probe.advanceTo(3_400).fireTimer('election');
    probe.feed({ kind: 'termClaimed', above: 1, granted: true, term: 2, leader: b });
    expect(lease.findLeader(probe.state, probe.now)).toMatchObject({ leader: b, term: 2 });
    expect(probe.feed({ kind: 'stop' })).toContainEqual(expect.objectContaining({ resigned: true, to: c }));
  });

  it('does not wait for the expiry of a term of its previous run', () => {
    const probe = new Probe(lease);
    probe.feed({ kind: 'termSeen', term: 4, leader: b });
    expect(probe.advanceTo(1_000).fireTimer('election')).toEqual([{ kind: 'claimTerm', above: 4 }]);
  });

  it('claims the next term at once if the leader names it, and only once', () => {
    expect(resign(createFollower())).toEqual([{ kind: 'claimTerm', above: 1 }]);
    const claiming = createFollower();
    claiming.advanceTo(1_000).fireTimer('election');
    expect(resign(claiming)).toEqual([]);
  });

  it('lets the named successor claim first, and then waits for the expiry of its term', () => {
    const probe = createFollower();
    expect(resign(probe, c)).toEqual([{ kind: 'setTimer', timer: 'election', afterMs: 100 }]);
    expect(probe.advanceTo(100).fireTimer('election')).toEqual([{ kind: 'claimTerm', above: 1 }]);
    probe.feed({ kind: 'termClaimed', above: 1, granted: false, term: 2, leader: c });
    expect(probe.advanceTo(700).fireTimer('election')).toEqual([{ kind: 'claimTerm', above: 2, ifExpired: true }]);
  });

  it('lets other nodes claim first while it is unhealthy', () => {
    const probe = createFollower();
    probe.feed({ kind: 'health', score: 6 });
    expect(resign(probe, c)).toEqual([{ kind: 'setTimer', timer: 'election', afterMs: 3_100 }]);
    expect(probe.feed({ kind: 'connected' })).toEqual([{ kind: 'setTimer', timer: 'election', afterMs: 4_000 }]);
  });
});
