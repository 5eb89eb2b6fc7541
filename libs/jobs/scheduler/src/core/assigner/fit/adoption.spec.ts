import type { NodeAttempt } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord, openPart } from '../../../testing/assigner.scenario.js';

const node = parseNodeId('node-1');

describe('a lost node that returns with its attempt', () => {
  let cluster: Scenario;
  let running: NodeAttempt[];
  beforeEach(() => {
    cluster = Scenario.withNode(2);
    cluster.load(createJobRecord('j', 1));
    running = cluster.listAttempts(node);
    cluster.do({ kind: 'nodeLost', node, reason: 'dead' });
  });

  it('continues the attempt, although it has a free slot', () => {
    expect(cluster.sendHeartbeat(node, 2, running).attempts).toEqual([]);
    expect(cluster.listAttempts(node)).toEqual(running);
  });

  it('gets no part before it has listed all attempts', () => {
    const heartbeat = { ...createHeartbeat(node, 2, []), sequence: 9, ended: [] };
    expect(cluster.do({ kind: 'heartbeat', heartbeat }).attempts).toEqual([]);
    expect(cluster.sendHeartbeat(node, 2, running).attempts).toEqual([]);
  });

  it('gets the part again if the attempt has lost its locks', () => {
    expect(cluster.sendHeartbeat(node, 2, [{ ...running[0]!, usesLocks: true }]).attempts).toMatchObject([
      { attempt: 2 },
    ]);
  });

  it.each([
    [node, []],
    [undefined, [{ attempt: 2 }]],
  ])('continues it under a new leader only if the store accepts its commit: lostOn is %s', (lostOn, attempts) => {
    cluster = new Scenario();
    cluster.sendHeartbeat(node, 2, running);
    const parts = [openPart('map', 0, 1, { lastAttempt: 1, lostOn })];
    expect(cluster.load(createJobRecord('j', 1, { cut: 1 }), {}, parts).attempts).toMatchObject(attempts);
  });
});
