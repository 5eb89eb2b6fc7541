import { startToleranceMs } from '@das/contracts';
import type { AttemptRun } from './attempt-run.js';

/** Calls `start` when the quotas of the job let the first item of the attempt start. The simulated jobs with a rate have parts of one item. */
export function waitForStart(run: AttemptRun, start: () => void): void {
  const { job, startGapMs } = run.assignment;
  if (startGapMs === undefined) return start();
  const { time, watch } = run.cluster;
  run.ask('reserveStarts', { job, count: 1, leadMs: startToleranceMs }, ({ reply: { firstAt, count = 1 } }) => {
    const wake = (): void => {
      if (time.now < firstAt) return run.runAfter(Math.max(1, 0.9 * (firstAt - time.now)), wake);
      if (count === 0 || time.now > firstAt + startToleranceMs) return waitForStart(run, start);
      watch.limitedStarts.push(time.now);
      start();
    };
    wake();
  });
}
