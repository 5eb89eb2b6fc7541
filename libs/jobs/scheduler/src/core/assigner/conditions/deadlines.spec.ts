import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, createHeartbeat } from '../../../testing/assigner.scenario.js';

const { options } = createJobRecord('x', 1).spec;
const record = (ageMs?: number) =>
  createJobRecord('j', 10, { ageMs, spec: { options: { ...options, deadlineMs: 60_000 } } });
const late = [{ to: 'failed', failure: { code: 'JOB_TIME_LIMIT' } }];

describe('a deadline', () => {
  it('fails the job as soon as it has passed, even if no part runs', () => {
    const cluster = new Scenario();
    cluster.do({ kind: 'jobCreated', record: record() });
    expect(cluster.wait(59_999).do({ kind: 'tick' }).advances).toEqual([]);
    expect(cluster.wait(1).do({ kind: 'tick' }).advances).toMatchObject(late);
  });

  it('stays the same for a new leader, which gets the age of the job from the store', () => {
    const cluster = new Scenario();
    cluster.load(record(50_000));
    expect(cluster.wait(9_999).do({ kind: 'tick' }).advances).toEqual([]);
    expect(cluster.wait(1).do({ kind: 'tick' }).advances).toMatchObject(late);
  });

  it('says why the job waited if no part ran', () => {
    const cluster = new Scenario();
    const heartbeat = { ...createHeartbeat(parseNodeId('node-1'), 2, []), drained: true };
    cluster.do({ kind: 'heartbeat', heartbeat });
    cluster.do({ kind: 'jobCreated', record: record(59_999) });
    const message = 'the job did not end within 60 s (--deadline). The nodes that fit are drained: node-1.';
    expect(cluster.wait(1).do({ kind: 'tick' }).advances).toMatchObject([{ failure: { message } }]);
  });
});
