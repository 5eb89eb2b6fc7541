// @tier ci
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, createHeartbeat } from '../../testing/assigner.scenario.js';

const options = { ...createJobRecord('x', 1).spec.options, itemsPerPart: 1 };
const slow = { busyMs: 1_000 };
const onlyOn = (node: string) => ({ options: { ...options, placement: { name: [node] } } });

describe('the cost of an event', () => {
  it.each([
    ['wait for a slot', { options }, false],
    ['wait for a slot while a drained node is idle', { options }, true],
    ['wait for the same busy node', onlyOn('node-1'), false],
  ])('does not depend on the number of jobs that %s', (_, spec, drained) => {
    const cluster = new Scenario();
    cluster.wait(5_000).sendHeartbeat('node-1', 1);
    cluster.do({ kind: 'heartbeat', heartbeat: { ...createHeartbeat(parseNodeId('node-2'), 1, []), drained } });
    if (!drained) cluster.do({ kind: 'jobCreated', record: createJobRecord('other', 9, { spec: onlyOn('node-2') }) });
    for (let n = 0; n < 500; n += 1) cluster.do({ kind: 'jobCreated', record: createJobRecord(`j${n}`, 9, { spec }) });
    const [running] = cluster.plans.flatMap(({ attempts }) => attempts).filter(({ node }) => node === 'node-1');
    const lookups = jest.spyOn(cluster.state.jobs, 'get');
    expect(cluster.finish(running!, slow).attempts).toHaveLength(1);
    expect(lookups.mock.calls.length).toBeLessThan(20);
  });
});

describe('a plan', () => {
  it('fills free slots even if more jobs wait for a busy node than one plan can contain', () => {
    const cluster = new Scenario({ batchMax: 3 });
    cluster.wait(5_000).sendHeartbeat('node-1', 1);
    cluster.sendHeartbeat('node-2', 1);
    for (let n = 0; n < 5; n += 1)
      cluster.do({ kind: 'jobCreated', record: createJobRecord(`j${n}`, 9, { spec: onlyOn('node-1') }) });
    const planned = cluster.do({ kind: 'jobCreated', record: createJobRecord('other', 9, { spec: { options } }) });
    expect(planned.attempts).toMatchObject([{ job: 'other', node: 'node-2' }]);
  });

  it('keeps the next slot of a node for the first job that can use it', () => {
    const cluster = new Scenario();
    cluster.wait(5_000).sendHeartbeat('node-1', 1);
    const [first] = cluster.load(createJobRecord('busy', 100, { spec: { options } })).attempts;
    // A part may wait behind the running part only if its duration can be estimated. The new job has no measured duration, so it needs a
    // free slot.
    const [next] = cluster.finish(first!, slow).attempts;
    cluster.load(createJobRecord('new', 1, { spec: onlyOn('node-1') }));
    expect(cluster.wait(990).do({ kind: 'tick' }).attempts).toEqual([]);
    expect(cluster.finish(next!, slow).attempts).toMatchObject([{ job: 'new' }]);
  });
});
