import { type JobFacts, type StoredPart, createPart, isPartOpen } from '@das/store-core';
import type { MemoryJob, MemoryContext } from '@das/store-core/testing';
import * as directed from './directed-store.js';
import type { Mutant } from './mutant.js';
import type { StoreRequest, Operations } from '../cluster/operations.js';
import type { Mutation } from '../cluster/mutation.js';

type Wrap<K extends keyof Operations> = (
  real: Operations[K],
  ...args: Parameters<Operations[K]>
) => ReturnType<Operations[K]>;

/** Returns a mutation that replaces one operation of the store. */
const replaceOperation = <K extends keyof Operations>(op: K, wrap: Wrap<K>): Mutation => ({
  wrapOperations: (real) => ({
    ...real,
    [op]: (...args: Parameters<Operations[K]>) => wrap(real[op], ...args),
  }),
});

type CommitRequest = StoreRequest<'commitPart'>;
const findPart = (
  context: MemoryContext,
  { attempt }: CommitRequest,
): [MemoryJob | undefined, StoredPart | undefined] => {
  const job = context.data.jobs.get(attempt.job);
  return [job, job?.parts.get(attempt.part)];
};

/**
 * Returns a mutation that makes the store accept wrong commits. Before a commit, `isSelected` is called. If it returns true, the part is
 * opened again and its attempt becomes live, so the store accepts the commit.
 */
const preparePart = (isSelected: (part: StoredPart, state: string | undefined) => boolean): Mutation =>
  replaceOperation('commitPart', (real, context, request, raw) => {
    const [job, part] = findPart(context, request);
    const { attempt: number, generation } = request.attempt;
    const attempt = part?.attempts.find((a) => a.attempt === number);
    if (job !== undefined && part !== undefined && generation === job.generation && isSelected(part, attempt?.state)) {
      const others = part.attempts.filter((a) => a !== attempt);
      const ownAttempt = {
        node: request.node,
        term: 1,
        startedAt: 0,
        ...attempt,
        attempt: number,
        state: 'live' as const,
      };
      job.parts.set(part.part, { ...part, state: 'assigned', attempts: [...others, ownAttempt] });
    }
    return real(context, request, raw);
  });

/**
 * Runs an operation while the job temporarily has the values in `facts`. Afterwards, restores the previous state of the job, unless the
 * operation changed the state.
 */
function withFacts<R>(job: MemoryJob | undefined, facts: Partial<JobFacts>, act: () => R): R {
  if (job === undefined) return act();
  const before = { state: job.state, finishedAt: job.finishedAt };
  Object.assign(job, facts);
  const temporaryState = job.state;
  const reply = act();
  if (job.state === temporaryState) Object.assign(job, before);
  return reply;
}
const hasEnded = (job: MemoryJob | undefined): boolean => job?.finishedAt !== undefined;

export const storeMutants: Readonly<Record<string, Mutant>> = {
  'the kept items of a commit count as done': {
    mutation: replaceOperation('commitPart', (real, context, { kept, ...request }, raw) =>
      real(context, { ...request, done: kept ? [...request.done, kept] : request.done }, raw),
    ),
    seedsMax: 40,
  },
  'a save needs no current term': {
    mutation: replaceOperation('savePlan', (real, context, request, raw) =>
      real(context, { ...request, leaderRef: { ...request.leaderRef, term: context.data.term } }, raw),
    ),
    seedsMax: 40,
  },
  'an advance needs no current term': {
    mutation: replaceOperation('advanceJob', (real, context, request, raw) =>
      real(context, { ...request, leaderRef: { ...request.leaderRef, term: context.data.term } }, raw),
    ),
    directed: directed.advanceOfALowerTerm,
  },
  'every claim of a term is granted': {
    mutation: replaceOperation('claimTerm', (real, context, request, raw) => {
      const { reply } = real(context, request, raw);
      return { reply: { ...reply, granted: true }, raw };
    }),
    seedsMax: 100,
  },
  'an ended attempt may commit': {
    mutation: preparePart((part, state) => isPartOpen(part) && state !== 'live'),
    directed: directed.commitEndedAttempt,
  },
  'a part may be committed twice': { mutation: preparePart((part) => !isPartOpen(part)), seedsMax: 40 },
  'parts of an ended job may be committed': {
    mutation: replaceOperation('commitPart', (real, context, request, raw) => {
      const [job, part] = findPart(context, request);
      if (!hasEnded(job) || part?.state !== 'cancelled') return real(context, request, raw);
      job?.parts.set(part.part, {
        ...part,
        state: 'assigned',
        attempts: part.attempts.map((one) => ({ ...one, state: 'live' })),
      });
      return withFacts(job, { state: 'running' }, () => real(context, request, raw));
    }),
    directed: directed.commitAfterTheEnd,
  },
  'a commit of an earlier generation is accepted': {
    mutation: replaceOperation('commitPart', (real, context, request, raw) => {
      const generation = context.data.jobs.get(request.attempt.job)?.generation ?? 1;
      return real(context, { ...request, attempt: { ...request.attempt, generation } }, raw);
    }),
    directed: directed.commitOfAnEarlierGeneration,
  },
  'a repeated commit is reported as stale': {
    mutation: replaceOperation('commitPart', (real, context, request, raw) => {
      const result = real(context, request, raw);
      const { outcome } = result.reply;
      return outcome === 'alreadyCommitted'
        ? { ...result, reply: { ...result.reply, outcome: 'staleAttempt' } }
        : result;
    }),
    seedsMax: 40,
  },
  'a job may advance with open parts': {
    mutation: replaceOperation('advanceJob', (real, context, request, raw) => {
      const job = context.data.jobs.get(request.job);
      if (job === undefined) return real(context, request, raw);
      const open = [...job.parts.values()].filter(isPartOpen);
      for (const { part } of open) job.parts.delete(part);
      const result = real(context, { ...request, failed: undefined }, raw);
      for (const part of open) if (!job.parts.has(part.part)) job.parts.set(part.part, part);
      return result;
    }),
    seedsMax: 60,
    directed: directed.openPartsAreLeft,
  },
  'a job may advance before its input is complete': {
    mutation: replaceOperation('advanceJob', (real, context, request, raw) => {
      const job = context.data.jobs.get(request.job);
      if (job === undefined) return real(context, request, raw);
      const { sealed, items } = job;
      Object.assign(job, { sealed: true, items: job.cut });
      const result = real(context, request, raw);
      if (job.finishedAt === undefined || sealed) Object.assign(job, { sealed, items });
      return result;
    }),
    directed: directed.advanceIncompleteJob,
  },
  'every commit completes its job': {
    mutation: replaceOperation('commitPart', (real, context, request, raw) => {
      const result = real(context, request, raw);
      const job = context.data.jobs.get(request.attempt.job);
      if (result.reply.outcome !== 'committed' || job === undefined) return result;
      Object.assign(job, { state: 'succeeded', finishedAt: job.createdAt });
      return { ...result, reply: { ...result.reply, ended: true } };
    }),
    seedsMax: 40,
  },
  'a job ends early although an item has succeeded': {
    mutation: replaceOperation('advanceJob', (real, context, request, raw) =>
      real(context, { ...request, unlessDone: undefined }, raw),
    ),
    directed: directed.endEarlyAfterASuccess,
  },
  'an ended job may advance': {
    mutation: replaceOperation('advanceJob', (real, context, request, raw) => {
      const job = context.data.jobs.get(request.job);
      if (!hasEnded(job)) return real(context, request, raw);
      return withFacts(job, { state: 'running' }, () => real(context, request, raw));
    }),
    directed: directed.advanceEndedJob,
  },
  'new parts may leave a gap': {
    mutation: replaceOperation('savePlan', (real, context, request, raw) => {
      const result = real(context, request, raw);
      if (result.reply.outcome !== 'saved') return result;
      for (const { job: id, part, kind, from, to, tries } of request.parts) {
        const job = context.data.jobs.get(id);
        if (job !== undefined && !hasEnded(job) && !job.parts.has(part))
          job.parts.set(part, createPart(kind, from, to, tries));
      }
      return result;
    }),
    directed: directed.savePartsWithGap,
  },
  'a split with other items continues in the same generation': {
    mutation: replaceOperation('appendBlock', (real, context, request, raw) => {
      const result = real(context, request, raw);
      return result.reply.outcome === 'different' ? { ...result, reply: { outcome: 'same' } } : result;
    }),
    directed: directed.splitYieldsOthers,
  },
};
