import { endlessGraceMs } from '@das/contracts';
import { Scenario, createJobRecord } from '../../testing/assigner.scenario.js';

const { options } = createJobRecord('x', 1).spec;
const cancel = (graceMs: number, revision = 1) =>
  createJobRecord('j', 100, { spec: { cancelling: { reason: 'why', graceMs }, revision } });

function startJob(more = {}) {
  const cluster = Scenario.withNode(2, { lostMs: 1e6 });
  const { attempts } = cluster.load(createJobRecord('j', 100, { spec: { options: { ...options, ...more } } }));
  return { cluster, first: attempts[0]!, second: attempts[1]! };
}

describe('a job that ends early', () => {
  it('starts no further part, and ends when its running parts have committed or were returned', () => {
    const { cluster, first, second } = startJob();
    const drops = [{ node: 'node-1', graceMs: 2_000, attempts: [{ part: first.part }, { part: second.part }] }];
    expect(cluster.load(cancel(2_000))).toMatchObject({ drops, advances: [] });
    expect(cluster.finish(first)).toMatchObject({ attempts: [], advances: [] });
    const advances = [{ to: 'cancelled', failure: { code: 'JOB_CANCELLED', message: 'why' } }];
    expect(cluster.finish(second, { outcome: 'abandoned' })).toMatchObject({ attempts: [], advances });
  });

  it('also waits after its deadline', () => {
    const { cluster, first, second } = startJob({ deadlineMs: 1_000 });
    expect(cluster.wait(1_000).do({ kind: 'tick' })).toMatchObject({ drops: [{ graceMs: 2_000 }], advances: [] });
    cluster.finish(first);
    expect(cluster.finish(second).advances).toMatchObject([{ failure: { code: 'JOB_TIME_LIMIT' } }]);
  });

  it('repeats its request regularly, and at once if the grace period becomes shorter', () => {
    const { cluster } = startJob();
    cluster.load(cancel(2_000));
    expect(cluster.wait(100).load(cancel(2_000)).drops).toEqual([]);
    expect(cluster.load(cancel(0, 2)).drops).toMatchObject([{ graceMs: 0 }]);
    expect(cluster.wait(500).do({ kind: 'tick' }).drops).toMatchObject([{ graceMs: 0 }]);
  });

  it('lets its running items take any time after a patient cancellation, and 10 s after a further one', () => {
    const { cluster } = startJob();
    expect(cluster.load(cancel(endlessGraceMs)).drops).toMatchObject([{ graceMs: endlessGraceMs }]);
    expect(cluster.wait(100_000).do({ kind: 'tick' })).toMatchObject({ attempts: [], advances: [] });
    expect(cluster.wait(100).load(cancel(2_000, 2))).toMatchObject({ drops: [{ graceMs: 2_000 }], advances: [] });
    expect(cluster.wait(9_500).do({ kind: 'tick' }).advances).toEqual([]);
    expect(cluster.wait(500).do({ kind: 'tick' }).advances).toMatchObject([{ to: 'cancelled' }]);
  });

  it.each([
    ['running', 10_000],
    ['committing', 60_000],
  ] as const)('waits for an attempt that is %s for %d ms', (phase, ms) => {
    const { cluster, first } = startJob();
    cluster.load(cancel(2_000));
    cluster.sendHeartbeat(
      'node-1',
      2,
      cluster.listAttempts(first.node).map((attempt) => ({ ...attempt, phase })),
    );
    expect(cluster.wait(ms - 500).do({ kind: 'tick' }).advances).toEqual([]);
    expect(cluster.wait(500).do({ kind: 'tick' }).advances).toMatchObject([{ to: 'cancelled' }]);
  });
});
