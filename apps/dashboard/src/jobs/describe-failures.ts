import type { JobsSummary } from '@das/contracts';
import { formatCount, formatHour } from '../format.js';

/**
 * Returns how many jobs of the last week failed. If at least five jobs failed, and at least a third of them were submitted in the same
 * hour, also names this hour. These failures probably have the same cause.
 */
export function describeFailures({ hours }: Pick<JobsSummary, 'hours'>): string {
  const failed = hours.reduce((sum, hour) => sum + hour.failed, 0);
  if (failed === 0) return 'No job of the last week failed.';
  const [worst] = [...hours].sort((one, other) => other.failed - one.failed);
  const all = `${formatCount(failed, 'job')} of the last week failed`;
  if (worst === undefined || failed < 5 || worst.failed < failed / 3) return `${all}.`;
  return `${all}, ${worst.failed} of them submitted in the hour from ${formatHour(worst.at)}.`;
}
