import { SingleNode } from '../../testing/single-node.fixture.js';
import { getNextWake } from './step.js';

it('a node that is alone does not wake up to gossip, and gossips within one interval after another member has joined', () => {
  const single = new SingleNode({ gossipIntervalMs: 100, probeIntervalMs: 3_600_000, queueCheckIntervalMs: 0 });
  single.suspect('me');
  single.pass(1_000);
  expect(single.node.queue.length).toBe(1);
  expect(getNextWake(single.node)).toBeGreaterThan(60_000);

  single.hearAlive('a');
  expect(single.pass(100)).toContainEqual(expect.objectContaining({ kind: 'packet' }));
});
