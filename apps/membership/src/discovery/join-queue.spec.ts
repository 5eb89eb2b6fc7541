import { type NodeId, parseNodeId } from '@das/kernel';
import { FakeClock } from '@das/testing';
import { type FoundNode, JoinQueue } from './join-queue.js';
import { membershipLimits } from '../limits.js';

describe('the join queue', () => {
  let clock: FakeClock;
  let others: number;
  let joins: string[];
  let known: Set<NodeId>;
  let answer: (found: FoundNode) => Promise<boolean>;
  let queue: JoinQueue;
  let chance: number;

  beforeEach(() => {
    clock = new FakeClock();
    others = 2;
    joins = [];
    known = new Set();
    chance = 0.5;
    answer = () => Promise.resolve(true);
    queue = new JoinQueue({
      clock,
      rng: () => chance,
      countOthers: () => others,
      isMissing: ({ node }) => !known.has(node),
      join: (found) => (joins.push(`${found.node} ${clock.monotonic()}`), answer(found)),
    });
  });
  afterEach(() => {
    queue.stop();
    expect(clock.pending).toBe(0);
  });
  const createFoundNode = (name: string, startedAt = 1): FoundNode => ({
    node: parseNodeId(name),
    address: '10.0.0.1:1',
    startedAt,
    revision: 0,
  });

  it.each([
    [2, 30],
    [99, 1_000],
    [999, 4_000],
  ])('with %i other members, waits %i ms on average', async (count, waitMs) => {
    others = count;
    queue.add(createFoundNode('a'));
    await clock.advanceAsync(20_000);
    expect(joins).toEqual([`a ${waitMs}`]);
  });

  it('does not join a node that has become a member during the wait', async () => {
    others = 999;
    queue.add(createFoundNode('a'));
    await clock.advanceAsync(3_999);
    known.add(parseNodeId('a'));
    await clock.advanceAsync(10_000);
    expect(joins).toEqual([]);
  });

  it('continues while a node does not respond, and limits concurrent joins', async () => {
    answer = ({ node }) => (node.startsWith('hole') ? new Promise(() => undefined) : Promise.resolve(true));
    for (const name of ['hole-1', 'a', 'b', 'hole-2', 'c']) queue.add(createFoundNode(name));
    await clock.advanceAsync(1_000);
    expect(joins.map((line) => line.split(' ')[0]).sort()).toEqual(['a', 'b', 'c', 'hole-1', 'hole-2']);
    for (const name of ['hole-3', 'hole-4', 'd']) queue.add(createFoundNode(name));
    await clock.advanceAsync(1_000);
    expect(joins.filter((line) => line.startsWith('d'))).toEqual([]);
    expect(joins).toHaveLength(3 + membershipLimits.joinsAtOnceMax);
  });

  it('doubles the pause after each failed join until the node restarts', async () => {
    chance = 0;
    others = 999;
    answer = () => Promise.resolve(false);
    for (let seconds = 0; seconds < 1_200; seconds += 10) {
      queue.add(createFoundNode('a'));
      await clock.advanceAsync(10_000);
    }
    const at = joins.map((line) => Number(line.split(' ')[1]) / 1_000);
    expect(at).toEqual([0, 10, 30, 70, 140, 270, 530, 830, 1_130]);
    queue.add(createFoundNode('a', 2));
    await clock.advanceAsync(0);
    expect(joins).toHaveLength(at.length + 1);
    queue.resetBackoff();
    queue.add(createFoundNode('a'));
    await clock.advanceAsync(0);
    expect(joins).toHaveLength(at.length + 2);
  });

  it('retries at every announcement in a small cluster', async () => {
    answer = () => Promise.resolve(false);
    for (let round = 0; round < 6; round += 1) {
      queue.add(createFoundNode('a'));
      await clock.advanceAsync(membershipLimits.presenceEveryMs);
    }
    expect(joins).toHaveLength(6);
  });
});
