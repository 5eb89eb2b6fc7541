import { RaftProbe, toNodeId } from '../../testing/probe.js';
import type { ElectionEffect } from '../types.js';

const listSent = (effects: readonly ElectionEffect[]): object[] =>
  effects.flatMap((effect) => (effect.kind === 'send' ? [effect.message] : []));

describe('a candidate', () => {
  it('starts no round if it loses its job-splitter during the pre-vote', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.fireTimer('election');
    probe.state = { ...probe.state, splitter: undefined };
    probe.reply('a', 2, true);
    expect(probe.state).toMatchObject({ phase: 'following', saving: undefined, vote: { round: 1 } });
  });

  it('requests no votes if its own vote could not be stored, and waits for a leader', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.fireTimer('election');
    probe.reply('a', 2, true);
    expect(listSent(probe.confirmVote(false))).toEqual([]);
    expect(probe.state.phase).toBe('following');
    expect(probe.state.deadlines.election).toBeGreaterThan(probe.now);
  });

  it('does not replace a vote that is being stored when it learns of a higher round', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.fireTimer('election');
    probe.reply('a', 2, true);
    probe.receive('a', { kind: 'heartbeatReply', round: 1, seq: 1, highest: 7 });
    probe.receive('c', { kind: 'voteReply', round: 2, pre: true, granted: false, highest: 7 });
    expect(probe.state.saving?.vote).toEqual({ round: 2, votedFor: 'b' });
  });
});

describe('a voter', () => {
  it('supports no other candidate while it leads with a majority', () => {
    const probe = new RaftProbe().becomeVoter().becomeLeader();
    expect(listSent(probe.receive('c', { kind: 'preVote', round: 3 }))).toMatchObject([
      { granted: false, reason: 'has promised itself to b' },
    ]);
  });

  it('repeats only its stored vote directly after a restart', () => {
    const probe = new RaftProbe();
    probe.feed({ kind: 'voteLoaded', vote: { round: 4, votedFor: toNodeId('a') } });
    expect(listSent(probe.receive('c', { kind: 'vote', round: 5 }))).toMatchObject([
      { granted: false, reason: expect.stringContaining('has just started') as string },
    ]);
    const effects = [...probe.receive('a', { kind: 'vote', round: 4 }), ...probe.confirmVote()];
    expect(listSent(effects)).toMatchObject([{ granted: true, round: 4 }]);
  });

  it('replies to no pre-vote before it knows its earlier votes', () =>
    expect(listSent(new RaftProbe().receive('a', { kind: 'preVote', round: 2 }))).toEqual([]));

  it('continues its own campaign when its former leader resigns', () => {
    const probe = new RaftProbe().becomeVoter(2);
    probe.receive('a', { kind: 'heartbeat', round: 2, seq: 1 });
    probe.confirmVote();
    probe.advanceTo(probe.state.deadlines.election ?? 0).fireTimer('election');
    probe.receive('a', { kind: 'resign', round: 2, to: toNodeId('b') });
    expect(probe.state).toMatchObject({ promise: undefined, saving: undefined, ballot: { kind: 'pre', round: 3 } });
  });
});
