import type { JobRecord, JobSpec } from '@das/contracts';
import { Scenario, createJobRecord } from '../../../testing/assigner.scenario.js';
import { listWaiting } from './waiting.js';

const first = createJobRecord('j', 100);
const { job } = first.spec;
function change(revision: number, options: Partial<JobSpec['options']>, paused?: boolean): JobRecord {
  const spec = { ...first.spec, revision, paused, options: { ...first.spec.options, itemsPerPart: 1, ...options } };
  return { ...first, spec, ageMs: 0 };
}

describe('a job whose options change', () => {
  it('starts no part during a pause, tells how to resume, and then uses its new concurrency', () => {
    const cluster = Scenario.withNode(4);
    const [running] = cluster.load(change(0, { concurrency: 1 })).attempts;
    cluster.load(change(1, { concurrency: 1 }, true));
    expect(cluster.finish(running!).attempts).toEqual([]);
    const text = 'It is paused; das job resume j continues it.';
    expect(listWaiting(cluster.state, cluster.now, 0)).toEqual([{ job, waiting: { code: 'paused', text } }]);
    const { attempts, sends } = cluster.load(change(2, { concurrency: 3, rate: '5/s' }));
    expect({ attempts: attempts.length, rate: sends[0]?.spec.options.rate }).toEqual({ attempts: 3, rate: '5/s' });
  });

  it.each([false, true])('stays paused for a new leader, which then gets an older record (reload: %s)', (reloads) => {
    const cluster = Scenario.withNode(4);
    expect(cluster.load(change(1, {}, true)).attempts).toEqual([]);
    if (reloads) cluster.do({ kind: 'jobsStale', jobs: [job] });
    cluster.load(change(0, {}));
    expect(cluster.wait(1_000).sendHeartbeat('node-1', 4).attempts).toEqual([]);
    expect(cluster.state.jobs.get(job)?.record.spec.paused).toBe(true);
  });

  it.each([
    [undefined, 5_000, 1],
    [5_000, 9_000, 0],
    [5_000, undefined, 0],
  ])('has only its new deadline: from %s to %s', (before, after, failures) => {
    const cluster = new Scenario();
    cluster.load(change(0, { deadlineMs: before }));
    cluster.load(change(1, { deadlineMs: after }));
    expect(cluster.wait(5_000).do({ kind: 'tick' }).advances).toHaveLength(failures);
  });
});
