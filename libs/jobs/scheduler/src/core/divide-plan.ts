import type { JobId } from '@das/kernel';
import type { Plan } from './assigner/plan.js';

/** Returns the jobs for which the plan contains changes that the store must save. */
export function listJobsToSave({ parts, cuts, attempts, ended, fits }: Plan): JobId[] {
  return [...new Set([...parts, ...cuts, ...attempts, ...ended, ...fits].map(({ job }) => job))];
}

/**
 * Divides a rejected plan into two plans, each with half of the jobs. The caller repeats this until it finds the job that causes the error.
 * Entries that need no save (`drops`, `loads`, `rangeReads`, `notes`) stay in the second plan.
 */
export function dividePlan(plan: Plan): [Plan, Plan] {
  const jobs = listJobsToSave(plan);
  const first = new Set(jobs.slice(0, jobs.length >> 1));
  const none = { drops: [], loads: [], rangeReads: [], notes: [] };
  return [
    { ...plan, ...selectJobs(plan, (job) => first.has(job)), ...none },
    { ...plan, ...selectJobs(plan, (job) => !first.has(job)) },
  ];
}

function selectJobs(plan: Plan, isWanted: (job: JobId) => boolean) {
  const filterJobs = <T extends { readonly job: JobId }>(entries: readonly T[]): T[] =>
    entries.filter(({ job }) => isWanted(job));
  return {
    parts: filterJobs(plan.parts),
    cuts: filterJobs(plan.cuts),
    attempts: filterJobs(plan.attempts),
    ended: filterJobs(plan.ended),
    fits: filterJobs(plan.fits),
    advances: filterJobs(plan.advances),
    sends: plan.sends.filter(({ spec }) => isWanted(spec.job)),
  };
}
