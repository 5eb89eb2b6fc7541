import type * as contracts from '@das/contracts';
import { type AttemptRef, type BodyOf, type ReplyOf, type RequestOf, isJobEnded } from '@das/contracts';
import type { JobId } from '@das/kernel';

/** A message that the service must publish after a transaction. Announcements may be lost, so their receivers also poll. */
export type Announcement =
  /** If `body` contains the created job, the raw bytes of the request are its items. */
  | { readonly kind: 'jobChanged'; readonly body: BodyOf<typeof contracts.jobChanged> }
  /** Like `jobChanged`, but it may be delayed and merged, because `split` stores many blocks. */
  | { readonly kind: 'blockStored'; readonly body: { readonly job: JobId } }
  /** With `hasResult`, the raw bytes of the request are the complete result of the job. */
  | { readonly kind: 'jobEnded'; readonly body: BodyOf<typeof contracts.jobEnded>; readonly hasResult?: boolean }
  | { readonly kind: 'commandOutputStored'; readonly body: BodyOf<typeof contracts.commandOutputStored> }
  | { readonly kind: 'lockReleased'; readonly body: BodyOf<typeof contracts.lockReleased> }
  /** The outbox has new events. With `canWait`, they may wait a moment for more events of the job. */
  | { readonly kind: 'eventsStored'; readonly canWait?: boolean }
  /** The last commit of `split` was rejected. The service must read the job and call {@link listSplitAnnouncements}. */
  | { readonly kind: 'splitRejected'; readonly attempt: AttemptRef };

type Name =
  | 'createJob'
  | 'appendBlock'
  | 'sealJob'
  | 'restartSplit'
  | 'commitPart'
  | 'advanceJob'
  | 'changeJob'
  | 'cancelJob'
  | 'appendCommandOutput'
  | 'releaseLock';
type Rule<N extends Name> = (
  request: RequestOf<(typeof contracts)[N]>,
  reply: ReplyOf<(typeof contracts)[N]>,
) => Announcement[];

const eventsStored: Announcement = { kind: 'eventsStored' };
const announceChange = (job: JobId): Announcement => ({ kind: 'jobChanged', body: { job } });
/** Executors stop the attempts of earlier generations, and the leader reads the job again. */
const announceRestart = (job: JobId, generation: number): Announcement[] => [
  { kind: 'jobEnded', body: { job, state: 'splitting', belowGeneration: generation } },
  announceChange(job),
];

const rules: { readonly [N in Name]: Rule<N> } = {
  createJob(_, { job: created, existed, started }) {
    const { job, retry } = created.spec;
    const events: Announcement[] = existed ? [] : [{ kind: 'eventsStored', canWait: true }];
    if (created.state === 'submitted') return events;
    // A job that existed before, or that continues another job, may already have parts. So the leader must read it from the store.
    if (existed || retry !== undefined) return [...events, announceChange(job)];
    return [...events, { kind: 'jobChanged', body: { job, created, ...(started && { part: started.part }) } }];
  },
  appendBlock: ({ job, attempt }, { outcome }) =>
    outcome === 'stored' && attempt ? [{ kind: 'blockStored', body: { job } }] : [],
  sealJob: ({ job }, { outcome }) => (outcome === 'sealed' ? [announceChange(job), eventsStored] : [eventsStored]),
  restartSplit: ({ attempt }, { generation }) =>
    generation === undefined ? [eventsStored] : [...announceRestart(attempt.job, generation), eventsStored],
  commitPart({ attempt, sealed }, { outcome, ended, whole }) {
    const { job } = attempt;
    const end: Announcement[] = ended
      ? [{ kind: 'jobEnded', body: { job, state: 'succeeded' }, hasResult: whole === true }, eventsStored]
      : [];
    if (sealed === undefined) return end;
    const isCommitted = outcome === 'committed' || outcome === 'alreadyCommitted';
    return [...end, eventsStored, isCommitted ? announceChange(job) : { kind: 'splitRejected', attempt }];
  },
  advanceJob({ job }, { outcome, job: current }) {
    if (outcome !== 'advanced') return [];
    // The resulting state counts, not the requested one. A job with a hook is still `finalizing`.
    if (current === undefined || !isJobEnded(current.state)) return [eventsStored];
    return [eventsStored, { kind: 'jobEnded', body: { job, state: current.state } }];
  },
  changeJob: ({ job }, { outcome }) => (outcome === 'changed' ? [announceChange(job), eventsStored] : []),
  // A repeated cancellation is announced too, because the first announcement may have been lost.
  cancelJob: ({ job }, { outcome }) =>
    outcome === 'cancelled' || outcome === 'alreadyCancelled'
      ? [eventsStored, { kind: 'jobEnded', body: { job, state: 'cancelled' } }]
      : [],
  appendCommandOutput: ({ job }) => [{ kind: 'commandOutputStored', body: { job } }],
  releaseLock: ({ name }, { outcome }) => (outcome === 'released' ? [{ kind: 'lockReleased', body: { name } }] : []),
};

/** Returns the announcements that follow a committed transaction of the operation `name`, in order. Most operations have none. */
export function listAnnouncements(name: string, request: unknown, reply: unknown): Announcement[] {
  return name in rules ? rules[name as Name](request as never, reply as never) : [];
}

/** Returns the announcements that follow `splitRejected`. If `split` returned different items, the job is in a later `generation` now. */
export function listSplitAnnouncements(attempt: AttemptRef, generation: number | undefined): Announcement[] {
  return generation !== undefined && generation > attempt.generation ? announceRestart(attempt.job, generation) : [];
}
