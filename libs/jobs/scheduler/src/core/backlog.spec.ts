import type { JobSpec } from '@das/contracts';
import { parseJobId, parseNodeId, toEpochMs } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord } from '../testing/assigner.scenario.js';
import { countWantedSlots } from './assigner/capacity/wanted-slots.js';
import { listWaiting } from './assigner/conditions/waiting.js';
import { defaultAssignerConfig } from './assigner/config.js';
import { apply } from './assigner/events.js';
import { collectProgress } from './assigner/progress.js';
import { competingMax } from './assigner/queues/backlog.js';
import type { SchedulerEffect, SchedulerEvent } from './scheduler-types.js';
import { createScheduler, stepScheduler } from './scheduler.js';

const { options } = createJobRecord('j', 1).spec;

/** Returns a cluster with one slot, in which the first of the jobs runs. */
function createBacklog(size: number) {
  const cluster = Scenario.withNode(1);
  for (let n = 0; n < size; n += 1)
    apply(cluster.state, { kind: 'jobCreated', record: createJobRecord(`j${n}`, 1) }, cluster.now);
  let running = cluster.do({ kind: 'tick' }).attempts[0];
  /** Ends jobs after a second each, and returns the jobs that start in their place. */
  const run = (count: number) =>
    Array.from({ length: count }, () => {
      running = cluster.wait(1_000).finish(running!, { ended: true }).attempts[0];
      return running?.job;
    });
  const submit = (id: string, spec: Partial<JobSpec>) =>
    cluster.do({ kind: 'jobCreated', record: createJobRecord(id, 1, { spec }) });
  return { cluster, run, submit };
}

describe('a backlog of similar jobs', () => {
  it('starts in the order of submission, without the cancelled jobs', () => {
    const { cluster, run } = createBacklog(100);
    const cancelled = ['j5', 'j32', 'j70'];
    for (const job of cancelled) cluster.do({ kind: 'jobRemoved', job: parseJobId(job) });
    const expected = Array.from({ length: 99 }, (_, n) => `j${n + 1}`).filter((job) => !cancelled.includes(job));
    expect(run(97)).toEqual([...expected, undefined]);
    expect(cluster.state.backlog.priorities).toBe(0);
  });

  it('fills all slots of a new node in one plan', () => {
    expect(createBacklog(200).cluster.sendHeartbeat('node-2', 150).attempts).toHaveLength(150);
  });

  it.each<[string, Partial<JobSpec>]>([
    ['a higher priority', { options: { ...options, priority: 200 } }],
    ['another owner', { owner: 'bob' }],
    ['another pool', { workerKey: 'other' }],
  ])('lets a new job with %s pass', (_, spec) => {
    const { run, submit } = createBacklog(300);
    run(50);
    submit('new', spec);
    expect(run(competingMax + 2)).toContain('new');
  });

  it('fails a held job at its deadline', () => {
    const { cluster, submit } = createBacklog(100);
    submit('late', { options: { ...options, deadlineMs: 500 } });
    expect(cluster.wait(600).sendHeartbeat('node-1', 1).advances).toMatchObject([{ job: 'late', to: 'failed' }]);
  });

  it('does not make the regular reports read more jobs', () => {
    const countRead = (size: number): number => {
      const { state, now } = createBacklog(size).cluster;
      const read = new Set<object>();
      for (const job of state.jobs.values()) {
        const { record } = job;
        Object.defineProperty(job, 'record', { get: () => read.add(job) && record });
      }
      collectProgress(state, toEpochMs(0), now);
      countWantedSlots(state, listWaiting(state, now, 0));
      return read.size;
    };
    expect(countRead(3_000)).toBe(countRead(1_500));
  });
});

describe('a new leader', () => {
  const node = parseNodeId('node-1');
  const counts = { committed: 0, failed: 0, open: 0 };

  function start() {
    const scheduler = createScheduler(3, node, defaultAssignerConfig, 10_000, 0);
    /** Answers the reads of parts, and returns the other effects. */
    const step = (event: SchedulerEvent): SchedulerEffect[] =>
      stepScheduler(scheduler, event, 0).flatMap((effect) =>
        effect.kind === 'readParts'
          ? step({ kind: 'partsRead', read: effect.read, parts: [], bytesPerItem: 0 })
          : effect,
      );
    const readPage = (ids: string[], isLast = false) => {
      const jobs = ids.map((id) => ({ record: createJobRecord(id, 1), counts }));
      return step({ kind: 'jobsRead', epoch: 0, jobs, next: isLast ? undefined : jobs.at(-1)?.record.spec.job });
    };
    step({ kind: 'poll' });
    return { scheduler, step, readPage };
  }

  it('starts jobs after the first page', () => {
    const { step, readPage } = start();
    step({ kind: 'heartbeat', heartbeat: createHeartbeat(node, 1, []) });
    expect(readPage(['a'])).toMatchObject([{ kind: 'readJobs', after: 'a' }, { kind: 'save' }]);
  });

  it('knows all jobs only after the last page, and reads no listed job again', () => {
    const { scheduler, readPage } = start();
    readPage(['a']);
    // The only page of urgent jobs.
    readPage([], true);
    expect(scheduler.assigner.jobs.allLoaded).toBe(false);
    expect(readPage(['b'], true)).toEqual([]);
    expect(scheduler.assigner.jobs.allLoaded).toBe(true);
  });

  it('repeats an interrupted load at once, however many jobs it has', () => {
    const { step, readPage } = start();
    for (let page = 0; page < 6; page += 1) readPage(Array.from({ length: 100 }, (_, n) => `j${page}-${n}`));
    step({ kind: 'jobsRead', epoch: 0, jobs: undefined });
    expect(step({ kind: 'poll' })).toEqual([{ kind: 'readJobs', epoch: 0 }]);
  });
});
