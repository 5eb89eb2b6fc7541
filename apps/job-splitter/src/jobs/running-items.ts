import { type NodeAttempt, type RunningDetail, type RunningItem, parsePartId } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { KnownHeartbeat } from '../shared/heartbeats.service.js';

/** Maximum length of the list. Clients poll jobs, and a large cluster has thousands of slots. */
export const itemsMax = 10;

/** Returns the oldest running items of a job, oldest first. */
export const listRunningItems = (job: JobId, known: readonly KnownHeartbeat[]): RunningItem[] =>
  listReportedItems(known, job).slice(0, itemsMax);

/** Returns one item for each running attempt in the heartbeats, oldest first. Without `job`, returns the items of all jobs. */
export function listReportedItems(known: readonly KnownHeartbeat[], job?: JobId): RunningDetail[] {
  const items = known.flatMap((one) =>
    one.attempts.flatMap((attempt) => (job === undefined || attempt.job === job ? toRunningItem(attempt, one) : [])),
  );
  return items.sort((a, b) => b.ms - a.ms);
}

function toRunningItem(attempt: NodeAttempt, { node, ageMs }: KnownHeartbeat): RunningDetail[] {
  const { job, part, phase, items, itemMs, importing } = attempt;
  const name = parsePartId(part);
  if (phase !== 'running' || itemMs === undefined || name === undefined) return [];
  const step = importing === true ? 'import' : name.kind;
  const item = step === 'map' && { item: Math.min(name.from + items, name.to - 1) };
  return [{ job, step, ...item, part, node, ms: Math.round(itemMs + ageMs) }];
}
