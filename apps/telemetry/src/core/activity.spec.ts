import type { ExecutorHeartbeat } from '@das/contracts';
import { type JobId, type PartId, toEpochMs, parseNodeId } from '@das/kernel';
import { Activity, changesMax, silentMsMax } from './activity.js';
import { createHeartbeat } from '../testing/heartbeat.js';

const start = 1_000_000;
const at = (ms: number) => toEpochMs(start + ms);
const node = parseNodeId('node-4');
const machine = { cpu: 0.5, memoryBytes: 1, memoryAllBytes: 2, upMs: 400 };
const attempt = {
  job: 'j' as JobId,
  generation: 1,
  part: 'map:0-1' as PartId,
  attempt: 1,
  phase: 'running' as const,
  items: 0,
  runningMs: 0,
};
const heartbeat = (change: Partial<ExecutorHeartbeat> = {}) => createHeartbeat(node, change);
const titles = (activity: Activity): string[] => activity.listChanges().map(({ what }) => what);

describe('Activity', () => {
  it('reports a new node with the time of its start', () => {
    const activity = new Activity();
    activity.recordHeartbeat(heartbeat({ machine, slots: 1 }), at(1_000));
    expect(activity.listChanges()).toEqual([
      { at: at(600), kind: 'good', what: 'node-4 joined', more: 'it has 1 slot' },
    ]);
  });

  it('lists a silent node as unavailable until it is back', () => {
    const activity = new Activity();
    activity.recordHeartbeat(heartbeat({ attempts: [attempt, attempt] }), at(0));
    activity.check(at(silentMsMax), true);
    expect(activity.listUnavailable()).toEqual([]);
    activity.check(at(silentMsMax + 1), true);
    const text = 'node-4 does not respond; its 2 parts move to other nodes';
    expect(activity.listUnavailable()).toEqual([{ node, text, since: at(0) }]);
    activity.check(at(silentMsMax + 2), true);
    activity.recordHeartbeat(heartbeat(), at(9_000));
    expect(activity.listUnavailable()).toEqual([]);
    expect(titles(activity)).toEqual(['node-4 is back', 'node-4 does not respond', 'node-4 joined']);
  });

  it('names the parts that an unavailable node had', () => {
    const more = [[], [attempt]].map((attempts) => {
      const activity = new Activity();
      activity.recordHeartbeat(heartbeat({ attempts }), at(0));
      activity.check(at(5_000), true);
      return activity.listChanges()[0]?.more;
    });
    expect(more).toEqual(['no part ran on it', 'its part moves to other nodes']);
  });

  it('declares no node unavailable while it is not connected, nor within one timeout afterwards', () => {
    const activity = new Activity();
    activity.recordHeartbeat(heartbeat(), at(0));
    activity.check(at(60_000), false);
    activity.check(at(60_000 + silentMsMax), true);
    expect(activity.listUnavailable()).toEqual([]);
    activity.check(at(60_001 + silentMsMax), true);
    expect(activity.listUnavailable()).toHaveLength(1);
  });

  it('does not list a node that has left, and reports its return as a new node', () => {
    const activity = new Activity();
    activity.recordLeft(node, at(0));
    activity.recordHeartbeat(heartbeat(), at(0));
    activity.recordLeft(node, at(1_000));
    activity.recordLeft(node, at(1_001));
    activity.check(at(9_000), true);
    activity.recordHeartbeat(heartbeat(), at(10_000));
    expect(activity.listUnavailable()).toEqual([]);
    expect(titles(activity)).toEqual(['node-4 joined', 'node-4 left', 'node-4 joined']);
  });

  it.each([
    [[], 'node-4 left'],
    [[attempt], 'node-4 does not respond'],
  ])(
    'counts a stopping executor that falls silent as left only if it has returned its attempts (%#)',
    (attempts, title) => {
      const activity = new Activity();
      activity.recordHeartbeat(heartbeat({ draining: true, attempts }), at(0));
      activity.check(at(9_000), true);
      expect(titles(activity)).toEqual([title, 'node-4 joined']);
    },
  );

  it('reports each new leader once, with the reason for the change', () => {
    const activity = new Activity();
    activity.recordLeader(node, 3, at(0));
    activity.recordLeader(node, 3, at(1));
    activity.recordLeader(node, 4, at(2));
    activity.recordLeader(parseNodeId('node-2'), 5, at(3));
    activity.recordResignation(5, 'splitterSilent');
    activity.recordResignation(4, 'stopped');
    activity.recordLeader(node, 6, at(4));
    activity.recordResignation(6, undefined);
    activity.recordLeader(node, 7, at(5));
    expect(activity.listChanges().map(({ what, more }) => `${what}, ${more}`)).toEqual([
      'node-4 leads, term 7; node-4 resigned',
      'node-4 leads, term 6; node-2 resigned, because its job-splitter did not respond',
      'node-2 leads, term 5; the nodes lost contact with node-4',
      'node-4 leads, term 4; it was restarted or disconnected',
      'node-4 leads, term 3',
    ]);
  });

  it('restores a node that was lost before the service started, unless it is back', () => {
    const activity = new Activity();
    activity.recordHeartbeat(heartbeat(), at(0));
    const [lost, back] = [parseNodeId('node-5'), node].map((name) => ({ node: name, since: at(-9_000), text: 'lost' }));
    for (const one of [lost, back]) activity.restoreUnavailable(one!);
    expect(activity.listUnavailable()).toEqual([lost]);
  });

  it('forgets lost nodes after a day, and limits the changes', () => {
    const activity = new Activity();
    for (let i = 0; i <= changesMax; i++) {
      activity.recordHeartbeat(heartbeat(), at(i * 10_000));
      activity.check(at(i * 10_000 + 5_000), true);
    }
    expect(activity.listChanges()).toHaveLength(changesMax);
    activity.check(at(changesMax * 10_000 + 86_400_001), true);
    expect(activity.listUnavailable()).toEqual([]);
  });
});
