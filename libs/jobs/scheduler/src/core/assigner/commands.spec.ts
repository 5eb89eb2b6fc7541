import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, createHeartbeat, openPart } from '../../testing/assigner.scenario.js';

const spec = {
  language: 'command' as const,
  command: { run: 'words', words: ['df'], once: true, perItem: false, items: 'text', results: 'text' } as const,
  functions: { split: false, map: false, combine: false, reduce: false, gather: false, main: true },
  input: { kind: 'none' } as const,
};

describe('a command that runs once', () => {
  let cluster: Scenario;
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000);
    cluster.sendHeartbeat('node-1', 1);
  });
  const start = () => {
    const { attempts } = cluster.load(
      createJobRecord('j', 0, { spec: { ...spec, command: { ...spec.command, words: [] } } }),
    );
    return attempts[0]!;
  };
  const lost = { to: 'failed', failure: { code: 'COMMAND_LOST', node: 'node-1' } };

  /** Lets the time pass while only node-2 sends heartbeats. Returns the plans. */
  const pass = (ms: number) => {
    const first = cluster.plans.length;
    for (let at = 0; at < ms; at += 500) {
      cluster.wait(500).sendHeartbeat('node-2', 1);
      cluster.do({ kind: 'tick' });
    }
    return cluster.plans.slice(first);
  };

  it('is never assigned again if its node is lost, and its attempt stays live in the store', () => {
    start();
    cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead' });
    expect(pass(29_500).flatMap(({ advances, attempts, ended }) => [...advances, ...attempts, ...ended])).toEqual([]);
    const plans = pass(1_000);
    expect(plans.flatMap(({ advances }) => advances)).toMatchObject([lost]);
    expect(plans.flatMap(({ attempts, ended }) => [...attempts, ...ended])).toEqual([]);
  });

  it('is not sent again to a node that was restarted, because the node has possibly lost its claims', () => {
    start();
    const heartbeat = { ...createHeartbeat(parseNodeId('node-1'), 1, []), epoch: 'e2' };
    expect(cluster.do({ kind: 'heartbeat', heartbeat })).toMatchObject({ advances: [lost], attempts: [], sends: [] });
  });

  it('continues if its node was only paused', () => {
    const { node, ...ref } = start();
    cluster.do({ kind: 'nodeLost', node, reason: 'dead' });
    pass(20_000);
    const held = [{ ...ref, phase: 'running' as const, items: 0, runningMs: 20_000 }];
    const planned = cluster.sendHeartbeat('node-1', 1, held);
    expect(planned).toMatchObject({ advances: [], attempts: [], ended: [], drops: [] });
    pass(1_000);
    expect(cluster.sendHeartbeat('node-1', 1, held)).toMatchObject({ advances: [], drops: [] });
    expect(cluster.finish({ ...ref, node }).advances).toMatchObject([{ to: 'succeeded' }]);
  });

  it('fails again if the next leader finds its attempt on a lost node', () => {
    cluster.sendHeartbeat('node-2', 1);
    cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead' });
    const live = [{ attempt: 1, node: parseNodeId('node-1') }];
    const open = openPart('main', 0, 1, { state: 'assigned', lastAttempt: 1, live });
    expect(cluster.load(createJobRecord('j', 0, { spec }), {}, [open])).toMatchObject({ advances: [], attempts: [] });
    expect(pass(30_000).flatMap(({ advances }) => advances)).toMatchObject([lost]);
  });

  it('fails if its node returns it after the command has started, and is assigned again otherwise', () => {
    const attempt = start();
    cluster.sendHeartbeat('node-2', 1);
    const returned = { outcome: 'abandoned' as const, reason: 'the node stops' };
    expect(cluster.finish(attempt, { ...returned, unstarted: true })).toMatchObject({
      advances: [],
      attempts: [{ attempt: 2 }],
    });
    const [second] = cluster.plans.at(-1)!.attempts;
    expect(cluster.finish(second!, returned)).toMatchObject({ advances: [{ to: 'failed' }], attempts: [] });
  });

  it('fails if its node no longer reports it', () => {
    start();
    for (let n = 0; n < 2; n += 1) expect(cluster.wait(2_000).sendHeartbeat('node-1', 1, []).attempts).toEqual([]);
    expect(cluster.plans.flatMap(({ advances }) => advances)).toMatchObject([lost]);
  });
});
