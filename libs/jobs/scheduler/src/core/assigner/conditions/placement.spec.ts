import type { ExecutorHeartbeat, JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { nodeWaitMsMax } from '../config.js';
import { listWaiting } from './waiting.js';
import { Scenario, createJobRecord, createHeartbeat } from '../../../testing/assigner.scenario.js';

const options = { priority: 100, retries: 2, tolerate: 0, buckets: 4, itemsPerPart: 1 };

describe('the placement of jobs', () => {
  let cluster: Scenario;
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000);
  });
  const heartbeat = (name: string, more: Partial<ExecutorHeartbeat> = {}) => {
    const node = parseNodeId(name);
    const message = { ...createHeartbeat(node, 2, cluster.listAttempts(node)), ...more };
    return cluster.do({ kind: 'heartbeat', heartbeat: message });
  };
  const load = (id: string, spec: Partial<JobSpec>, items = 10) =>
    cluster.load(createJobRecord(id, items, { spec: { options, ...spec } }));
  const command = (placement: JobSpec['options']['placement']): Partial<JobSpec> => ({
    language: 'command',
    command: { run: 'words', words: ['df'], once: true, perItem: false, items: 'text', results: 'text' },
    options: { ...options, placement },
  });

  it('assigns parts only to nodes with the labels, and leaves the other nodes to other jobs', () => {
    heartbeat('node-1');
    heartbeat('node-2', { labels: { gpu: 'a100' } });
    expect(load('gpu', { options: { ...options, placement: { gpu: [] } } }).attempts.map(({ node }) => node)).toEqual([
      'node-2',
      'node-2',
    ]);
    expect(load('other', {}).attempts.map(({ node }) => node)).toEqual(['node-1', 'node-1']);
  });

  it('assigns a job with a new option only to nodes that have announced it', () => {
    const coloured = { options: { ...options, colour: 'red' } };
    heartbeat('node-1', { newOptions: ['shape'] });
    expect(load('red', coloured)).toMatchObject({
      attempts: [],
      notes: [{ message: expect.stringContaining('the available nodes need an upgrade for its option colour') }],
    });
    expect(load('other', {}).attempts.map(({ node }) => node)).toEqual(['node-1', 'node-1']);
    const { attempts } = heartbeat('node-2', { newOptions: ['colour'] });
    expect(attempts).toMatchObject(Array(2).fill({ job: 'red', node: 'node-2' }));
  });

  it('lets a job wait for a node that fits, and fails it with the reason after 5 minutes', () => {
    heartbeat('node-1');
    const { notes, advances } = load('gpu', { options: { ...options, placement: { gpu: ['yes'] } } });
    expect({ notes, advances }).toMatchObject({
      notes: [
        { message: expect.stringMatching(/waits up to 5 minutes.* no node has gpu=yes: it is missing on node-1$/) },
      ],
      advances: [],
    });
    expect(cluster.wait(nodeWaitMsMax - 1).do({ kind: 'jobChanged', job: 'x' as never }).advances).toEqual([]);
    expect(cluster.wait(1).do({ kind: 'jobChanged', job: 'x' as never }).advances).toMatchObject([
      { to: 'failed', failure: { code: 'NODE_NONE_FITS', message: 'no node has gpu=yes: it is missing on node-1' } },
    ]);
  });

  it('lets a job wait while a machine requests nodes, and for 5 minutes after that', () => {
    const request = () => heartbeat('login', { slots: 0, requestsNodes: true });
    request();
    expect(load('gpu', { options: { ...options, gpus: 1 } })).toMatchObject({ notes: [], advances: [] });
    load('named', { options: { ...options, placement: { name: ['node-9'] } } });
    cluster.wait(10 * nodeWaitMsMax);
    expect(request().advances).toMatchObject([{ job: 'named', to: 'failed' }]);
    expect(listWaiting(cluster.state, cluster.now, 0)[0]).toEqual({
      job: 'gpu',
      waiting: { code: 'placement', text: expect.stringContaining('das alloc list') },
    });
    expect(cluster.wait(nodeWaitMsMax - 1).do({ kind: 'jobChanged', job: 'x' as never }).advances).toEqual([]);
    expect(cluster.wait(1).do({ kind: 'jobChanged', job: 'x' as never }).advances).toMatchObject([{ job: 'gpu' }]);
  });

  it('reports why no new node arrives, as long as the requesting machine reports it', () => {
    const explain = () => listWaiting(cluster.state, cluster.now, 0)[0]?.waiting.text;
    heartbeat('login', { slots: 0, requestsNodes: true, requestDelay: 'the allocator has paused' });
    heartbeat('other', { slots: 0, requestsNodes: true });
    load('map', {});
    expect(explain()).toBe('A new node must start first; the allocator has paused.');
    heartbeat('login', { slots: 0, requestsNodes: true });
    expect(explain()).toContain('das alloc list or your autoscaler');
  });

  it('does not count a node without slots', () => {
    heartbeat('login', { slots: 0 });
    expect(load('map', {}).attempts).toEqual([]);
    expect(listWaiting(cluster.state, cluster.now, 0)).toMatchObject([{ waiting: { code: 'placement' } }]);
  });

  it('runs a waiting job as soon as a node fits', () => {
    heartbeat('node-1');
    load('gpu', { options: { ...options, placement: { gpu: ['yes'] } } });
    cluster.wait(nodeWaitMsMax - 1);
    expect(heartbeat('node-2', { labels: { gpu: 'yes' } }).attempts).toHaveLength(2);
  });

  it('gives a drained node only commands that name it', () => {
    heartbeat('node-1', { drained: true });
    expect(load('map', {}).attempts).toEqual([]);
    expect(load('any', command(undefined), 1).attempts).toEqual([]);
    expect(load('named', command({ name: ['node-1'] }), 1).attempts).toMatchObject([{ node: 'node-1' }]);
    expect(cluster.plans.flatMap(({ advances }) => advances)).toEqual([]);
    expect(heartbeat('node-1', { drained: false }).attempts).toMatchObject([{ job: 'map' }]);
  });
});
