// @tier ci
import { runEndurance } from './endurance.js';
import { InvariantViolation } from '../cluster/invariant-checker.js';
import { parseSimulationOptions } from '../cluster/options.js';
import type { Mutation } from '../cluster/mutation.js';

const hours = 0.4;

/** A defect: the scheduler never forgets an ended job, as if no node confirmed that it stopped the attempts of the job. */
const leaking: Mutation = {
  wrapScheduler: (real) => {
    const jobs = new Set<string>();
    return (scheduler, event, now) => {
      const effects = real(scheduler, event, now);
      for (const job of scheduler.assigner.jobs.keys()) jobs.add(job);
      for (const job of jobs) scheduler.assigner.stopping.recordStop(job as never, new Set(['silent' as never]));
      return effects;
    };
  },
};

describe('a cluster that runs for a long time', () => {
  it('keeps every collection small', () => {
    const { jobs, restarts } = runEndurance(parseSimulationOptions(3), hours);
    expect(jobs).toBeGreaterThan(20);
    expect(restarts).toBeGreaterThan(1);
  });

  it('fails if a collection grows without limit', () => {
    const leak = (): unknown => runEndurance(parseSimulationOptions(3, { mutation: leaking }), hours);
    expect(leak).toThrow(InvariantViolation);
    expect(leak).toThrow(/every state map is bounded: n\d: assigner.stopping/);
  });
});
