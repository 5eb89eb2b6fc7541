import { type RunningItem, listReportedItems } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { KnownHeartbeat } from '../shared/heartbeats.service.js';

/** Maximum length of the list. Clients poll jobs, and a large cluster has thousands of slots. */
export const itemsMax = 10;

/** Returns the oldest running items of a job, oldest first. */
export const listRunningItems = (job: JobId, known: readonly KnownHeartbeat[]): RunningItem[] =>
  listReportedItems(known, job).slice(0, itemsMax);
