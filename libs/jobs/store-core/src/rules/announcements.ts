import * as contracts from '@das/contracts';
import { type AttemptRef, type BodyOf, type ReplyOf, isJobEnded, type Operation } from '@das/contracts';
import type { JobId } from '@das/kernel';

/** A message that the service must publish after a transaction. Announcements may be lost, so their receivers also poll. */
export type Announcement =
  /** If `body` contains the created job or added items, the raw bytes of the request are these items. */
  | { readonly kind: 'jobChanged'; readonly body: BodyOf<typeof contracts.jobChanged> }
  /** Like `jobChanged`, but it may be delayed and merged, because `split` stores many blocks. */
  | { readonly kind: 'blockStored'; readonly body: { readonly job: JobId } }
  /** With `hasResult`, the raw bytes of the request are the complete result of the job. */
  | { readonly kind: 'jobEnded'; readonly body: BodyOf<typeof contracts.jobEnded>; readonly hasResult?: boolean }
  /** With `rows`, the raw bytes of the request are all results of the commit. */
  | {
      readonly kind: 'resultsStored';
      readonly body: BodyOf<typeof contracts.resultsStored>;
      readonly rows?: contracts.OutputRow[];
    }
  | { readonly kind: 'commandOutputStored'; readonly body: BodyOf<typeof contracts.commandOutputStored> }
  | { readonly kind: 'lockReleased'; readonly body: { readonly name: string } }
  | { readonly kind: 'eventsAdded'; readonly body: BodyOf<typeof contracts.eventsAdded> }
  | { readonly kind: 'tokensChanged' }
  /** The last commit of `split` was rejected. The service must read the job and call {@link listSplitAnnouncements}. */
  | { readonly kind: 'splitRejected'; readonly attempt: AttemptRef };

type AnyOperation = Operation<unknown, unknown>;
type Rule<Request, Reply> = (request: Request, reply: Reply) => Announcement[];

const defineRule = <Request, Reply>(operation: Operation<Request, Reply>, rule: Rule<Request, Reply>) =>
  [operation as AnyOperation, rule as Rule<unknown, unknown>] as const;

const announceEvents = (job: JobId): Announcement => ({ kind: 'eventsAdded', body: { job } });
const announceChange = (job: JobId): Announcement => ({ kind: 'jobChanged', body: { job } });
/** Executors stop the attempts of earlier generations, and the leader reads the job again. */
const announceRestart = (job: JobId, generation: number): Announcement[] => [
  { kind: 'jobEnded', body: { job, state: 'splitting', belowGeneration: generation } },
  announceChange(job),
];

function announceResults(
  { attempt, rows, done }: contracts.CommitRequest,
  { commit, failed, hasOtherRows }: ReplyOf<typeof contracts.commitPart>,
): Announcement[] {
  if (commit === undefined) return [];
  const firstItem = Math.min(...done.map(({ from }) => from), ...failed.flatMap(({ item }) => item ?? []));
  const body = { job: attempt.job, generation: attempt.generation, commit, firstItem };
  const isComplete = hasOtherRows !== true && rows.every(({ kind }) => kind === 'map');
  return [{ kind: 'resultsStored', body, ...(isComplete && { rows }) }];
}

const rules = new Map([
  defineRule(contracts.createJob, (_, { job: created, existed, started }) => {
    const { job, retry } = created.spec;
    // The first event needs no announcement, because nobody follows a job before it exists.
    if (created.state === 'submitted' || contracts.isAsleep(created)) return [];
    // A job that existed before, or that continues another job, may already have parts. So the leader must read it from the store.
    if (existed || retry !== undefined) return [announceChange(job)];
    return [{ kind: 'jobChanged', body: { job, created, ...(started && { part: started.part }) } }];
  }),
  defineRule(contracts.appendBlock, ({ job, attempt, isOpen, block }, { outcome, started }) => {
    // If a request is repeated, its first announcement may have been lost with its reply.
    if (outcome !== 'stored') return isOpen === true && outcome === 'same' ? [announceChange(job)] : [];
    if (isOpen === true)
      return [{ kind: 'jobChanged', body: { job, added: { from: block.from, to: block.to }, part: started?.part } }];
    return attempt ? [{ kind: 'blockStored', body: { job } }] : [];
  }),
  defineRule(contracts.expireJob, ({ job }, { outcome }) => {
    if (outcome === 'same') return [];
    const ended: Announcement = { kind: 'jobEnded', body: { job, state: 'cancelled' } };
    return [announceEvents(job), outcome === 'sealed' ? announceChange(job) : ended];
  }),
  defineRule(contracts.sealJob, ({ job }, { outcome }) =>
    outcome === 'sealed' ? [announceChange(job), announceEvents(job)] : [announceEvents(job)],
  ),
  defineRule(contracts.restartSplit, ({ attempt }, { generation }) =>
    generation === undefined
      ? [announceEvents(attempt.job)]
      : [...announceRestart(attempt.job, generation), announceEvents(attempt.job)],
  ),
  defineRule(contracts.commitPart, (request, reply) => {
    const { attempt, sealed } = request;
    const { outcome, ended, whole } = reply;
    const { job } = attempt;
    const end: Announcement[] = ended
      ? [{ kind: 'jobEnded', body: { job, state: 'succeeded' }, hasResult: whole === true }, announceEvents(job)]
      : [];
    if (sealed === undefined) return [...announceResults(request, reply), ...end];
    const isCommitted = outcome === 'committed' || outcome === 'alreadyCommitted';
    return [...end, announceEvents(job), isCommitted ? announceChange(job) : { kind: 'splitRejected', attempt }];
  }),
  defineRule(contracts.advanceJob, ({ job }, { outcome, job: current }) => {
    if (outcome !== 'advanced') return [];
    if (current === undefined || !isJobEnded(current.state)) return [announceEvents(job)];
    return [announceEvents(job), { kind: 'jobEnded', body: { job, state: current.state } }];
  }),
  defineRule(contracts.changeJob, ({ job }, { outcome }) =>
    outcome === 'changed' ? [announceChange(job), announceEvents(job)] : [],
  ),
  // A repeated cancellation is announced too, because the first announcement may have been lost.
  defineRule(contracts.cancelJob, ({ job }, { outcome }) => {
    if (outcome === 'cancelling') return [announceChange(job)];
    if (outcome !== 'cancelled' && outcome !== 'alreadyCancelled') return [];
    return [announceEvents(job), { kind: 'jobEnded', body: { job, state: 'cancelled' } }];
  }),
  defineRule(contracts.appendCommandOutput, ({ job }) => [{ kind: 'commandOutputStored', body: { job } }]),
  defineRule(contracts.appendEvents, ({ events }) =>
    [...new Set(events.map(({ event }) => event.job))].map(announceEvents),
  ),
  defineRule(contracts.revokeToken, (_, { token }) => (token === undefined ? [] : [{ kind: 'tokensChanged' }])),
  defineRule(contracts.releaseLock, ({ name }, { outcome }) =>
    outcome === 'released' ? [{ kind: 'lockReleased', body: { name } }] : [],
  ),
  defineRule(contracts.commitGroupCursor, ({ owner, group, release }) =>
    release ? [{ kind: 'lockReleased', body: { name: contracts.getLeaseName(owner, group) } }] : [],
  ),
]);

/** Returns the announcements that follow a committed transaction of the operation, in order. Most operations have none. */
export function listAnnouncements(operation: AnyOperation, request: unknown, reply: unknown): Announcement[] {
  return rules.get(operation)?.(request, reply) ?? [];
}

/** Returns the announcements that follow `splitRejected`. If `split` returned different items, the job is in a later `generation` now. */
export function listSplitAnnouncements(attempt: AttemptRef, generation: number | undefined): Announcement[] {
  return generation !== undefined && generation > attempt.generation ? announceRestart(attempt.job, generation) : [];
}
