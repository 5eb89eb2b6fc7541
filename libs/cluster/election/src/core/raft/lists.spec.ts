import type { NodeId } from '@das/kernel';
import { RaftProbe, toNodeId, voters } from '../../testing/probe.js';
import type { ElectionEffect } from '../types.js';
import { raft } from './raft.js';

const toNodeIds = (...names: string[]): NodeId[] => names.map(toNodeId);
const receiveCoordinator = (probe: RaftProbe, leader: string, term: number, by: readonly NodeId[] | undefined) =>
  probe.feed({
    kind: 'message',
    message: { kind: 'coordinator', leader: toNodeId(leader), term, resigned: false, voters: by },
  });
const findMismatch = (probe: RaftProbe) => raft.findLeader(probe.state, probe.now).configMismatch;
const errors = (effects: readonly ElectionEffect[]) =>
  effects.flatMap((e) => (e.kind === 'log' && e.level === 'error' ? [e.message] : []));

/** The voters of node `b` are a, b and c. In these tests, `b` receives messages of leaders that were elected with other lists of voters. */
describe('a leader that was elected with another list of voters', () => {
  it('is reported once, with both lists and the correction', () => {
    const probe = new RaftProbe().becomeVoter();
    const [text, ...more] = errors(receiveCoordinator(probe, 'x', 1, toNodeIds('x', 'y', 'z')));
    expect({ text, more }).toEqual({
      text:
        'b has the voters a, b, c, but x was elected by x, y, z: b neither votes nor leads; ' +
        'stop all control nodes and start them again',
      more: [],
    });
    expect(errors(receiveCoordinator(probe, 'x', 1, toNodeIds('z', 'y', 'x')))).toEqual([]);
    expect(raft.findLeader(probe.state, probe.now)).toMatchObject({ leader: 'x', configMismatch: text });
  });

  it('prevents this node from voting and campaigning until a leader appears that was elected with its own list', () => {
    const probe = new RaftProbe().becomeVoter();
    receiveCoordinator(probe, 'x', 1, toNodeIds('x', 'y', 'z'));
    probe.advanceTo(probe.now + 10_000);
    expect(probe.fireTimer('election').filter(({ kind }) => kind === 'send')).toEqual([]);
    expect(probe.state.blocked).toContain('neither votes nor leads');
    expect(probe.receive('a', { kind: 'vote', round: 2 })).toEqual([]);
    receiveCoordinator(probe, 'a', 2, voters);
    expect(findMismatch(probe)).toBeUndefined();
    probe.advanceTo(probe.now + 10_000);
    expect(probe.receive('a', { kind: 'vote', round: 2 }).map(({ kind }) => kind)).toContain('saveVote');
  });

  it('causes no mismatch if enough nodes are known to have the list of this node', () => {
    const alone = new RaftProbe().becomeVoter();
    receiveCoordinator(alone, 'x', 1, toNodeIds('x'));
    expect(findMismatch(alone)).toBeUndefined();
    const joined = new RaftProbe().becomeVoter();
    joined.receive('a', { kind: 'preVote', round: 2 });
    receiveCoordinator(joined, 'x', 1, toNodeIds('x', 'y', 'z'));
    expect(findMismatch(joined)).toBeUndefined();
    joined.receive('a', { kind: 'preVote', round: 2 }, 'other');
    receiveCoordinator(joined, 'x', 1, toNodeIds('x', 'y', 'z'));
    expect(findMismatch(joined)).toContain('neither votes nor leads');
  });

  it('causes no mismatch if its list is missing, or has the same voters in another order', () => {
    const probe = new RaftProbe().becomeVoter();
    receiveCoordinator(probe, 'c', 1, toNodeIds('c', 'b', 'a'));
    receiveCoordinator(probe, 'c', 1, undefined);
    expect(findMismatch(probe)).toBeUndefined();
    expect(errors(receiveCoordinator(probe, 'c', 1, voters))).toEqual([]);
  });
});
