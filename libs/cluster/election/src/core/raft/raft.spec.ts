import type { NodeId } from '@das/kernel';
import { RaftProbe, toNodeId, voters } from '../../testing/probe.js';
import type { ElectionEffect, ElectionEvent } from '../types.js';
import { raft } from './raft.js';
import type { RaftMessage } from './types.js';
import { roundMax } from './types.js';
import { mayFollow } from './vote-slots.js';
import { checkVoters, hashVoters } from './voters.js';

type Sent = Extract<ElectionEffect, { kind: 'send' }>;
const findSent = (effects: readonly ElectionEffect[]): Sent[] => effects.filter((e): e is Sent => e.kind === 'send');
const messages = (effects: readonly ElectionEffect[], kind: RaftMessage['kind']): RaftMessage[] =>
  findSent(effects).flatMap(({ message }) => (message.kind === kind ? [message] : []));
const findLogs = (effects: readonly ElectionEffect[]): string[] =>
  effects.flatMap((e) => (e.kind === 'log' ? [e.message] : []));
const kinds = (effects: readonly ElectionEffect[]): string[] => effects.map((effect) => effect.kind);
const findReason = (effects: readonly ElectionEffect[]): string | undefined => {
  const [reply] = messages(effects, 'voteReply');
  return reply?.kind === 'voteReply' ? reply.reason : undefined;
};

describe('the list of voters', () => {
  it('has the same hash in any order', () => {
    expect(hashVoters(['b', 'a'] as NodeId[])).toBe(hashVoters(['a', 'b'] as NodeId[]));
    expect(hashVoters(['a', 'b'] as NodeId[])).not.toBe(hashVoters(['a', 'c'] as NodeId[]));
    expect(hashVoters([])).toMatch(/^[0-9a-f]{8}$/);
  });
  it('causes a warning if its size is even, or if it does not contain this node', () => {
    expect(checkVoters(voters, toNodeId('a'))).toEqual([]);
    const warnings = checkVoters(['a', 'b', 'c', 'd'] as NodeId[], toNodeId('x'));
    expect(warnings[0]).toContain('tolerates the loss of 1, the same as 3');
    expect(warnings[1]).toContain('x is not one of the voters');
  });
});

describe('a stored vote', () => {
  const vote = (round: number, votedFor?: string) => ({ round, votedFor: votedFor as NodeId | undefined });
  it.each([
    [vote(1), vote(2), true],
    [vote(2), vote(1), false],
    [vote(2), vote(2, 'a'), true],
    [vote(2, 'a'), vote(2, 'a'), true],
    [vote(2, 'a'), vote(2, 'b'), false],
    [vote(2, 'a'), vote(2), false],
    [vote(2, 'a'), vote(3, 'b'), true],
  ])('%j may be followed by %j: %s', (last, next, may) => expect(mayFollow(last, next)).toBe(may));
});

describe('voting', () => {
  it('replies to a vote request only after the vote is stored', () => {
    const probe = new RaftProbe().becomeVoter();
    const effects = probe.receive('a', { kind: 'vote', round: 2 });
    expect(effects).toContainEqual({ kind: 'saveVote', vote: { round: 2, votedFor: 'a' } });
    expect(findSent(effects)).toEqual([]);
    expect(messages(probe.confirmVote(), 'voteReply')).toMatchObject([{ granted: true, round: 2, highest: 2 }]);
  });
  it('repeats its reply without another write when the request is repeated', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.receive('a', { kind: 'vote', round: 2 });
    probe.confirmVote();
    const again = probe.receive('a', { kind: 'vote', round: 2 });
    expect(kinds(again)).not.toContain('saveVote');
    expect(messages(again, 'voteReply')).toMatchObject([{ granted: true }]);
  });
  it('does not confirm a vote that could not be stored, and votes for no other node in that round', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.receive('a', { kind: 'vote', round: 2 });
    expect(findSent(probe.confirmVote(false))).toEqual([]);
    expect(findReason(probe.receive('c', { kind: 'vote', round: 2 }))).toBe('has no vote left in round 2');
    expect(kinds(probe.receive('a', { kind: 'vote', round: 2 }))).toContain('saveVote');
  });
  it('ignores all messages except replies to heartbeats while a vote is being stored', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.receive('a', { kind: 'vote', round: 2 });
    expect(probe.receive('c', { kind: 'vote', round: 3 })).toEqual([]);
    expect(probe.receive('c', { kind: 'preVote', round: 3 })).toEqual([]);
    expect(probe.receive('c', { kind: 'roundRequest' })).toEqual([]);
    const stale: ElectionEvent = { kind: 'voteSaved', vote: { round: 9, votedFor: undefined }, ok: true };
    expect(probe.feed(stale)).toEqual([]);
    expect(probe.state.saving).toBeDefined();
  });
  it('rejects lower rounds, and candidates other than the one that it has promised to support', () => {
    const probe = new RaftProbe().becomeVoter(5);
    expect(findReason(probe.receive('a', { kind: 'vote', round: 4 }))).toBe('knows round 5');
    probe.receive('c', { kind: 'heartbeat', round: 5, seq: 1 });
    probe.confirmVote();
    expect(findReason(probe.receive('a', { kind: 'preVote', round: 6 }))).toBe('has promised itself to c');
    expect(findReason(probe.receive('a', { kind: 'vote', round: 6 }))).toBe('has promised itself to c');
    probe.advanceTo(probe.now + 1_200);
    expect(findReason(probe.receive('a', { kind: 'preVote', round: 6 }))).toBeUndefined();
  });
  it('stores nothing after a pre-vote', () => {
    const probe = new RaftProbe().becomeVoter();
    const before = probe.state.vote;
    expect(messages(probe.receive('a', { kind: 'preVote', round: 9 }), 'voteReply')).toMatchObject([
      { pre: true, granted: true, highest: 1 },
    ]);
    expect(probe.state.vote).toBe(before);
    expect(probe.state.promise).toBeUndefined();
  });
  it('votes for a candidate that its own leader named as successor', () => {
    const probe = new RaftProbe().becomeVoter(2);
    probe.receive('a', { kind: 'heartbeat', round: 2, seq: 1 });
    probe.confirmVote();
    const wrong = { leader: toNodeId('a'), round: 1 };
    expect(findReason(probe.receive('c', { kind: 'vote', round: 3, handOver: wrong }))).toContain('promised');
    const effects = probe.receive('c', { kind: 'vote', round: 3, handOver: { leader: toNodeId('a'), round: 2 } });
    expect(kinds(effects)).toContain('saveVote');
  });
  it.each([roundMax, -1, 1.5, Number.NaN])('ignores a round that is invalid or too high: %s', (round) => {
    const probe = new RaftProbe().becomeVoter();
    expect(probe.receive('a', { kind: 'vote', round })).toEqual([]);
    expect(probe.receive('a', { kind: 'voteReply', round: 2, pre: true, granted: false, highest: round })).toEqual([]);
  });
  it('ignores messages from itself and from nodes that are not voters', () => {
    const probe = new RaftProbe().becomeVoter();
    expect(probe.receive('x', { kind: 'vote', round: 2 })).toEqual([]);
    expect(probe.receive('b', { kind: 'vote', round: 2 })).toEqual([]);
    const other: ElectionEvent = { kind: 'message', message: { kind: 'election', from: toNodeId('a'), round: 'r' } };
    expect(probe.feed(other)).toEqual([]);
  });
  it('reports a node with another list once, with the correction', () => {
    const probe = new RaftProbe().becomeVoter();
    const list = [toNodeId('a'), toNodeId('b')];
    const [text] = findLogs(probe.receive('a', { kind: 'vote', round: 2, list }, 'other'));
    expect(text).toContain('a has another list of voters (a, b) than b (a, b, c)');
    expect(text).toContain('stop all control nodes and start them again');
    expect(probe.receive('a', { kind: 'vote', round: 2 }, 'other')).toEqual([]);
    expect(kinds(probe.receive('a', { kind: 'vote', round: 2 }))).toContain('saveVote');
    expect(probe.state.strangers.size).toBe(0);
  });
});

describe('campaigning', () => {
  it('sends pre-votes, stores its own vote, requests votes, and claims a term after a majority agreed', () => {
    const probe = new RaftProbe().becomeVoter();
    expect(messages(probe.fireTimer('election'), 'preVote')).toHaveLength(2);
    expect(probe.reply('a', 2, true)).toContainEqual({ kind: 'saveVote', vote: { round: 2, votedFor: 'b' } });
    expect(messages(probe.confirmVote(), 'vote')).toHaveLength(2);
    const effects = probe.reply('a', 2, false);
    expect(messages(effects, 'heartbeat')).toHaveLength(2);
    expect(effects).toContainEqual({ kind: 'claimTerm', above: 0 });
  });
  it('counts each voter once, and ignores other nodes and replies to other ballots', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.fireTimer('election');
    expect(probe.reply('a', 3, true)).toEqual([]);
    expect(probe.reply('a', 2, false)).toEqual([]);
    expect(probe.reply('x', 2, true)).toEqual([]);
    expect(probe.state.ballot?.granted.size).toBe(1);
  });
  it('repeats the request to voters that did not reply, and gives up after the timeout', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.fireTimer('election');
    probe.reply('a', 2, true, false);
    expect(findSent(probe.advanceTo(probe.now + 130).fireTimer('ballot')).map(({ to }) => to)).toEqual(['c']);
    probe.advanceTo(probe.now + 300).fireTimer('ballot');
    expect(probe.state).toMatchObject({ phase: 'following', ballot: undefined, lostBallots: 1 });
  });
  it('follows and stores the round when another node knows a higher one', () => {
    const probe = new RaftProbe().becomeVoter();
    probe.fireTimer('election');
    const reply = { kind: 'voteReply', round: 2, pre: true, granted: false, highest: 7 } as const;
    expect(probe.receive('a', reply)).toContainEqual({ kind: 'saveVote', vote: { round: 7, votedFor: undefined } });
    expect(probe.state.phase).toBe('following');
    expect(probe.receive('c', { ...reply, highest: 8 })).toEqual([]);
  });
  it('does not campaign during the delay after the start, as an observer, or while it has promised to support another node', () => {
    const early = new RaftProbe();
    early.feed({ kind: 'voteLoaded', vote: { round: 1, votedFor: undefined } });
    expect(findSent(early.advanceTo(1_000).fireTimer('election'))).toEqual([]);
    const probe = new RaftProbe().becomeVoter();
    probe.receive('a', { kind: 'heartbeat', round: 1, seq: 1 });
    probe.confirmVote();
    probe.state = { ...probe.state, deadlines: { election: probe.now } };
    expect(findSent(probe.fireTimer('election'))).toEqual([]);
    const observer = raft.createState({ ...probe.state.config, self: toNodeId('x') });
    const watching = new RaftProbe();
    watching.state = { ...observer, splitter: { epoch: 'e1', at: 0 }, deadlines: { election: 0 } };
    expect(findSent(watching.fireTimer('election'))).toEqual([]);
    expect(watching.receive('a', { kind: 'vote', round: 2 })).toEqual([]);
    watching.receive('a', { kind: 'heartbeat', round: 2, seq: 1 });
    expect(watching.state.saving).toBeUndefined();
  });
  it('abandons its ballot when it can no longer lead, or when another node leads', () => {
    const asked = new RaftProbe().becomeVoter();
    asked.fireTimer('election');
    asked.reply('a', 2, true);
    asked.now += 2_000;
    expect(messages(asked.confirmVote(), 'vote')).toEqual([]);
    expect(asked.state.phase).toBe('following');
    const led = new RaftProbe().becomeVoter();
    led.fireTimer('election');
    led.reply('a', 2, true);
    led.feed({ kind: 'message', message: { kind: 'coordinator', leader: toNodeId('c'), term: 1, resigned: false } });
    expect(messages(led.confirmVote(), 'vote')).toEqual([]);
  });
  it('starts the vote at once when its leader names it as successor, and otherwise waits for the named node', () => {
    const probe = new RaftProbe().becomeVoter(2);
    probe.receive('a', { kind: 'heartbeat', round: 2, seq: 1 });
    probe.confirmVote();
    expect(probe.receive('a', { kind: 'resign', round: 1, to: toNodeId('b') })).toEqual([]);
    expect(probe.receive('c', { kind: 'resign', round: 2, to: toNodeId('b') })).toEqual([]);
    probe.receive('a', { kind: 'resign', round: 2, to: toNodeId('b') });
    expect(messages(probe.confirmVote(), 'vote')).toMatchObject([
      { round: 3, handOver: { leader: 'a', round: 2 } },
      { round: 3, handOver: { leader: 'a', round: 2 } },
    ]);
    const other = new RaftProbe().becomeVoter(2);
    for (const to of [toNodeId('c'), undefined]) {
      other.receive('a', { kind: 'heartbeat', round: 2, seq: 1 });
      other.confirmVote();
      other.receive('a', { kind: 'resign', round: 2, to });
      expect(other.state.deadlines.election).toBe(other.now + (to === undefined ? 0 : 200));
    }
  });
});

describe('leading', () => {
  it('follows a leader that won the same round against it, and reports a second leader as a defect', () => {
    const lost = new RaftProbe().becomeVoter().requestVotes();
    lost.receive('c', { kind: 'heartbeat', round: 2, seq: 1 });
    expect(lost.state).toMatchObject({ phase: 'following', ballot: undefined, promise: { to: 'c' } });
    const led = new RaftProbe().becomeVoter().becomeLeader();
    expect(kinds(led.receive('c', { kind: 'heartbeat', round: 2, seq: 1 }))).toEqual(['defect']);
  });
  it('replies with its higher round to a leader of an earlier round', () => {
    const probe = new RaftProbe().becomeVoter(5);
    expect(messages(probe.receive('a', { kind: 'heartbeat', round: 4, seq: 9 }), 'heartbeatReply')).toMatchObject([
      { highest: 5 },
    ]);
  });
  it('steps down when a voter or another leader has a higher round', () => {
    const first = new RaftProbe().becomeVoter().becomeLeader();
    const effects = first.receive('a', { kind: 'heartbeatReply', round: 2, seq: 1, highest: 4 });
    expect(effects[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'quorumLost' });
    expect(first.state.vote.round).toBe(4);
    const second = new RaftProbe().becomeVoter().becomeLeader();
    expect(kinds(second.receive('c', { kind: 'heartbeat', round: 3, seq: 1 }))).toContain('steppedDown');
    const claiming = new RaftProbe().becomeVoter().winElection();
    claiming.receive('c', { kind: 'heartbeat', round: 3, seq: 1 });
    expect(claiming.state).toMatchObject({ phase: 'following', quorumLease: undefined });
  });
  it('keeps its quorum lease with any majority, counted from the heartbeat that each voter acknowledged', () => {
    const probe = new RaftProbe().becomeVoter().becomeLeader();
    const start = probe.now;
    expect(probe.state.quorumLease?.until).toBe(start + 900);
    expect(messages(probe.advanceTo(start + 125).fireTimer('quorum'), 'heartbeat')).toHaveLength(0);
    probe.advanceTo(start + 250).fireTimer('quorum');
    const seq = probe.state.quorumLease?.seq as number;
    probe.advanceTo(start + 300).receive('c', { kind: 'heartbeatReply', round: 2, seq, highest: 2 });
    expect(probe.state.quorumLease?.until).toBe(start + 250 + 900);
    probe.receive('c', { kind: 'heartbeatReply', round: 2, seq: 99, highest: 2 });
    probe.receive('c', { kind: 'heartbeatReply', round: 1, seq, highest: 1 });
    expect(probe.state.quorumLease?.until).toBe(start + 1_150);
    expect(messages(probe.advanceTo(start + 375).fireTimer('quorum'), 'heartbeat')).toHaveLength(0);
  });
  it('sends heartbeats twice as often while no majority replies, and stops when its quorum lease expires', () => {
    const probe = new RaftProbe().becomeVoter().becomeLeader();
    const start = probe.now;
    probe.advanceTo(start + 125).fireTimer('quorum');
    expect(messages(probe.advanceTo(start + 250).fireTimer('quorum'), 'heartbeat')).toHaveLength(2);
    expect(messages(probe.advanceTo(start + 375).fireTimer('quorum'), 'heartbeat')).toHaveLength(2);
    expect(raft.findLeader(probe.state, start + 899).leader).toBe('b');
    expect(raft.findLeader(probe.state, start + 900).leader).toBeUndefined();
    const effects = probe.advanceTo(start + 900).fireTimer('quorum');
    expect(probe.state.tenure).toBeUndefined();
    expect(effects).toEqual([]);
  });
  it('releases its round when the store is unavailable', () => {
    const probe = new RaftProbe().becomeVoter().winElection();
    expect(messages(probe.feed({ kind: 'claimFailed', above: 0 }), 'resign')).toHaveLength(2);
    expect(probe.state.quorumLease).toBeUndefined();
    expect(probe.advanceTo(probe.now + 10).fireTimer('quorum')).toEqual([]);
  });
  it('claims again, once, when the store knows a higher term of another node', () => {
    const probe = new RaftProbe().becomeVoter().winElection();
    const refused = probe.feed({ kind: 'termClaimed', above: 0, granted: false, term: 4, leader: toNodeId('x') });
    expect(refused).toContainEqual({ kind: 'claimTerm', above: 4 });
    probe.feed({ kind: 'termClaimed', above: 4, granted: false, term: 5, leader: toNodeId('x') });
    expect(probe.state).toMatchObject({ phase: 'following', quorumLease: undefined });
  });
  it('names the highest-ranked node that replied recently when it resigns, if there is one', () => {
    const probe = new RaftProbe().becomeVoter().becomeLeader();
    expect(probe.feed({ kind: 'resign' })).toContainEqual(
      expect.objectContaining({ kind: 'announce', resigned: true, to: 'a' }),
    );
    const late = new RaftProbe().becomeVoter().becomeLeader();
    const resigned = late.advanceTo(late.now + 700).feed({ kind: 'resign' });
    expect(resigned.find((e) => e.kind === 'announce')).toMatchObject({ to: undefined });
  });
});

describe('a voter that lost its votes', () => {
  const startWithout = (found: 'empty' | 'corrupt', term: number): RaftProbe => {
    const probe = new RaftProbe();
    probe.feed({ kind: 'termSeen', term, leader: toNodeId('a') });
    probe.feed({ kind: 'voteLoaded', vote: found });
    return probe;
  };
  it('starts at once if no term was ever granted', () => {
    const probe = startWithout('empty', 0);
    expect(probe.state.saving?.vote).toEqual({ round: 0, votedFor: undefined });
    probe.confirmVote();
    expect(probe.state.recovery).toBeUndefined();
  });
  it('waits for the store before it treats itself as new', () => {
    const probe = new RaftProbe(raft, false);
    expect(messages(probe.feed({ kind: 'voteLoaded', vote: 'empty' }), 'roundRequest')).toHaveLength(2);
    probe.feed({ kind: 'termSeen', term: 0 });
    probe.advanceTo(500).fireTimer('recover');
    expect(probe.state.saving?.vote.round).toBe(0);
  });
  it('votes only after enough other voters reported their rounds, in a higher round and after another delay', () => {
    const probe = startWithout('corrupt', 3);
    expect(probe.receive('a', { kind: 'vote', round: 9 })).toEqual([]);
    expect(messages(probe.receive('c', { kind: 'roundRequest' }), 'roundReply')).toMatchObject([{ round: undefined }]);
    expect(probe.receive('a', { kind: 'roundReply', round: 6 })).toEqual([]);
    probe.advanceTo(400).receive('c', { kind: 'roundReply', round: 8 });
    probe.confirmVote();
    expect(probe.state).toMatchObject({ vote: { round: 9, votedFor: 'b' }, recovery: undefined, bootUntil: 1_500 });
    expect(findReason(probe.advanceTo(1_600).receive('a', { kind: 'vote', round: 9 }))).toBe(
      'has no vote left in round 9',
    );
    expect(messages(probe.receive('c', { kind: 'roundRequest' }), 'roundReply')).toMatchObject([{ round: 9 }]);
    expect(probe.receive('c', { kind: 'roundReply', round: 20 })).toEqual([]);
  });
  it('starts again above the term of the store if all other voters lost their votes too', () => {
    const probe = startWithout('empty', 5);
    probe.receive('a', { kind: 'roundReply' });
    expect(probe.state.recovery).toBeDefined();
    probe.receive('c', { kind: 'roundReply' });
    expect(probe.state.saving?.vote).toEqual({ round: 6, votedFor: 'b' });
  });
  it('reports which voters it waits for', () => {
    const probe = startWithout('corrupt', 5);
    probe.receive('a', { kind: 'roundReply', round: 2 });
    const [text] = findLogs(probe.advanceTo(1_500).fireTimer('election'));
    expect(text).toContain('the vote store of b cannot be read');
    expect(text).toContain('no reply from c');
    expect(raft.findLeader(probe.state, probe.now).noLeaderReason).toBe(text);
    const all = startWithout('empty', 5);
    all.receive('a', { kind: 'roundReply' });
    all.receive('c', { kind: 'roundReply', round: 4 });
    expect(findLogs(all.advanceTo(1_500).fireTimer('election'))[0]).toContain('is empty');
  });
  it('sends no rounds before its own vote store was read', () => {
    expect(new RaftProbe().receive('a', { kind: 'roundRequest' })).toEqual([]);
    const unread = new RaftProbe();
    unread.receive('a', { kind: 'roundReply', round: 3 });
    expect(unread.state.recovery?.told.size).toBe(0);
    expect(findLogs(unread.advanceTo(1_500).fireTimer('election'))).toEqual([]);
  });
});

describe('without a majority', () => {
  it('reports after two lost ballots which voters prevent it from leading, once', () => {
    const probe = new RaftProbe().becomeVoter();
    const lose = (): readonly ElectionEffect[] => {
      probe.advanceTo(probe.now + 2_000).fireTimer('election');
      probe.reply('a', 2, true, false);
      return probe.advanceTo(probe.now + 400).fireTimer('ballot');
    };
    expect(findLogs(lose())).toEqual([]);
    const [text] = findLogs(lose());
    expect(text).toBe('no leader: 2 of 3 voters (a, b, c) are needed, 1 agreed; a refuses; c does not answer');
    expect(findLogs(lose())).toEqual([]);
    expect(raft.findLeader(probe.state, probe.now).noLeaderReason).toBe(text);
    probe.receive('c', { kind: 'vote', round: 2 }, 'other');
    expect(findLogs(lose())[0]).toContain('c has another list of voters');
    probe.receive('a', { kind: 'heartbeat', round: 3, seq: 1 });
    expect(raft.findLeader(probe.state, probe.now).noLeaderReason).not.toContain('voters');
  });
});
