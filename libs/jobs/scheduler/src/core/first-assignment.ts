import { type Assignment, type JobRecord, type OpenPart, type PartKind, findPlace, isFinalStep } from '@das/contracts';

/** Returns whether the job succeeds when all parts of this kind are committed. */
export function canEndWith({ state, sealed, spec }: JobRecord, kind: PartKind): boolean {
  const { reduce, gather } = spec.functions;
  return sealed && isFinalStep(kind, state, { reduces: reduce, gathers: gather });
}

/**
 * Returns the assignment for a part that the store has assigned: the only part of a new job, or a new item of an open job. `lines`
 * contains the items if they are small. The part has at most one item, so it needs no time slice.
 */
export function toFirstAssignment(job: JobRecord, open: OpenPart, lines?: string): Assignment {
  const { part, kind, from, to, tries, lastAttempt: attempt } = open;
  const place = findPlace(job);
  const common = {
    job: job.spec.job,
    generation: job.generation,
    part,
    attempt,
    from,
    to,
    tries,
    ...(job.sealed && { items: job.items }),
    ...(canEndWith(job, kind) && { mayEndJob: true }),
  };
  return kind === 'map' ? { ...common, kind, lines, ...(place && { place }) } : { ...common, kind };
}
