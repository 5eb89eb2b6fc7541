import type { JobRecord, JobSpec } from '@das/contracts';
import { Scenario, createJobRecord } from '../../../testing/assigner.scenario.js';
import { getGrownCutConfig } from './budget.js';

/** Returns the target duration of a job with one slot, after `finished` items of 1 ms. `others` are further jobs of the cluster. */
function findTargetMs(record: JobRecord, finished: number, others: JobRecord[] = []): number {
  const scenario = Scenario.withNode(1);
  for (const created of [record, ...others]) scenario.do({ kind: 'jobCreated', record: created });
  const job = scenario.state.jobs.get(record.spec.job)!;
  job.record = { ...job.record, cut: finished };
  job.times.add(finished, finished);
  return getGrownCutConfig(scenario.state, job).targetMs;
}

describe('the parts of a function', () => {
  const record = createJobRecord('j', 60_000);

  it.each([
    { finished: 0, targetMs: 1_000 },
    { finished: 5_999, targetMs: 1_000 },
    { finished: 6_000, targetMs: 4_000 },
    { finished: 30_000, targetMs: 4_000 },
    { finished: 55_000, targetMs: 2_500 },
    { finished: 59_000, targetMs: 1_000 },
  ])('take $targetMs ms after $finished ms of a minute', ({ finished, targetMs }) => {
    expect(findTargetMs(record, finished)).toBe(targetMs);
  });

  it('get a long time slice, but a short rest, because the job may then be near its end', () => {
    const scenario = Scenario.withNode(1);
    const first = scenario.load({ ...record, cut: 30_000 });
    const { sends } = scenario.finish(first.attempts[0]!, { items: 1, busyMs: 1 });
    expect(sends[0]?.assignments).toMatchObject([{ timeSlice: { runMs: 6_000, partMs: 1_000 } }]);
  });

  it('stay short next to another job', () => {
    expect(findTargetMs(record, 30_000, [createJobRecord('other', 1)])).toBe(1_000);
  });
});

it('the parts of a command stay short', () => {
  const command = { perItem: true } as JobSpec['command'];
  const record = createJobRecord('j', 60_000, { spec: { command } });
  expect(findTargetMs(record, 30_000)).toBe(1_000);
});
