import type { NodeAttempt } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord } from '../assigner.scenario.js';

const options = { ...createJobRecord('x', 1).spec.options, itemsPerPart: 1 };
const node1 = parseNodeId('node-1');

describe('a part that waits behind a long item', () => {
  let cluster: Scenario;
  /** node-1 runs an item that takes longer than expected, and the last part of the job waits for its slot. */
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000).sendHeartbeat('node-1', 1);
    const [first] = cluster.load(createJobRecord('j', 3, { spec: { options } })).attempts;
    expect(cluster.finish(first!, { busyMs: 10 }).attempts).toHaveLength(2);
  });
  const holdings = (): NodeAttempt[] =>
    cluster.listAttempts(node1).map((held, n) => ({ ...held, phase: n === 0 ? 'running' : 'queued' }));
  const sendHeartbeat = (ms: number) => cluster.wait(ms).sendHeartbeat('node-1', 1, holdings());

  it('moves to another node with a free slot after 2 s', () => {
    cluster.sendHeartbeat('node-2', 1);
    sendHeartbeat(0);
    expect(sendHeartbeat(1_999)).toMatchObject({ ended: [], drops: [] });
    const planned = sendHeartbeat(1);
    expect(planned.attempts).toMatchObject([{ part: 'map:2-3', attempt: 2, node: 'node-2' }]);
    expect(planned.ended).toMatchObject([{ part: 'map:2-3', attempt: 1, end: 'queued' }]);
    expect(planned.drops).toMatchObject([{ node: 'node-1', attempts: [{ part: 'map:2-3', attempt: 1 }] }]);
  });

  it('stays while no other node has a free slot', () => {
    for (let n = 0; n < 5; n += 1) expect(sendHeartbeat(1_000)).toMatchObject({ ended: [], drops: [] });
    cluster.sendHeartbeat('node-2', 0);
    expect(sendHeartbeat(0).ended).toEqual([]);
  });

  it('stays if it has started before the 2 s have passed', () => {
    cluster.sendHeartbeat('node-2', 1);
    sendHeartbeat(0);
    cluster.wait(1_500).sendHeartbeat('node-1', 1);
    expect(sendHeartbeat(1_000).ended).toEqual([]);
  });
});

it('a command that runs once never moves, because it possibly starts at this moment', () => {
  const cluster = new Scenario();
  const command = { run: 'words', words: ['df'], once: true, perItem: false, items: 'text', results: 'text' } as const;
  const functions = { ...createJobRecord('x', 1).spec.functions, map: false, main: true };
  cluster.wait(5_000).sendHeartbeat('node-1', 1);
  cluster.load(createJobRecord('j', 0, { spec: { language: 'command', command, functions, input: { kind: 'none' } } }));
  cluster.sendHeartbeat('node-2', 1);
  for (let n = 0; n < 5; n += 1) {
    const held = cluster.listAttempts(node1).map((each) => ({ ...each, phase: 'queued' as const }));
    expect(cluster.wait(1_000).sendHeartbeat('node-1', 1, held)).toMatchObject({ ended: [], drops: [], advances: [] });
  }
});
