import {
  type BlockHead,
  type CommandRun,
  Fault,
  type Failure,
  type JobCounts,
  type JobEvent,
  type JobRecord,
  type JobSpec,
  type JobState,
  type OutputRow,
  type NodeRow,
  type RegisteredNode,
  type StoredObject,
  type WeakSandbox,
  getOpenInput,
  jobTransitions,
  isJobEnded,
  type Repeat,
  type RepeatCounts,
} from '@das/contracts';
import type { StoredCheckpoint } from '../../core/staging.js';
import { type Clock, type EpochMs, type JobId, type NodeId, type PartId, toEpochMs, move } from '@das/kernel';

import { type JobFacts, type StoredPart, isPartOpen, getOpenFacts } from '../../core/parts.js';
import type { JobNode } from '../../rules/job-nodes.js';
import type { StoredQuota } from '../../core/quotas.js';
import { describeTimes } from '../../rules/job-times.js';
import type { StoredLock } from '../../core/locks.js';
import { getOverdue } from '../../core/open-jobs.js';
import type { ResultStore } from '../result-store.js';
import type { StoredToken } from '../../rules/token-rules.js';

/** The key of a temporary node is `valid` until the broker has `revoked` it, soon after the end of the node. */
type TemporaryKey = 'valid' | 'revoked';

export interface MemoryRow extends OutputRow {
  readonly failed: boolean;
  /** Number of the commit that stored the row, if the commit has one. */
  readonly commit?: number;
  readonly data: Uint8Array;
}

export interface MemoryJob {
  /** The job whose blocks contain the items. Only set for a retry. */
  inputOf: MemoryJob | undefined;
  /** Earlier jobs whose results also belong to the result of this job. Only set for a retry. */
  resultsOf: readonly MemoryJob[];
  /** The position of a retry among the jobs with its input, and the highest one among the deleted retries of this job. */
  retryNo?: number;
  deletedRetry?: number;
  /** Number of items whose results come from earlier jobs. */
  kept: number;
  /** Number of committed items that the client counts as failed. */
  rejected?: number;
  repeats?: readonly Repeat[];
  repeated?: RepeatCounts;
  spec: JobSpec;
  state: JobState;
  generation: number;
  sealed: boolean;
  items: number;
  cut: number;
  /** The first start time that is not reserved, if the job has a rate. */
  nextStartAt: number;
  /** Number of changes of the rate. */
  rateRevision: number;
  failure: Failure | undefined;
  sandboxes: readonly WeakSandbox[] | undefined;
  readonly nodeWork: Map<NodeId, JobNode>;
  command: CommandRun | undefined;
  createdAt: EpochMs;
  startAt?: number | undefined;
  isAsleep?: boolean;
  /** Times of the last request of the client, and of the last new items. */
  touchedAt: number;
  addedAt: number;
  finishedAt: EpochMs | undefined;
  blocks: (BlockHead & { readonly data: Uint8Array })[];
  parts: Map<PartId, StoredPart>;
  outputs: Map<string, MemoryRow>;
  /** Number of the last commit that stored results of items. */
  lastCommit?: number;
  /** The digests of the objects that the job refers to. */
  readonly objects: Set<string>;
  /** Output of a command that runs once. */
  readonly printed: { readonly from: number; readonly stdoutBytes: number; readonly data: Uint8Array }[];
  /**
   * Output rows that attempts stored before their commit. The first key names the attempt and its run, the second key the position of the
   * row.
   */
  staged: Map<string, Map<string, MemoryRow>>;
  /** An entry counts only while its part has `checkpointEnd`. */
  checkpoints: Map<PartId, StoredCheckpoint>;
}

/** A copy of an object. `stored` is set when the copy is complete. */
export interface MemoryObject {
  readonly sha256: string | undefined;
  readonly pages: Map<number, Uint8Array>;
  confirmed: number;
  /** True if no client may continue this upload, because it is damaged or a newer upload has copied its pages. */
  isDoubted: boolean;
  stored: StoredObject | undefined;
  /** The users who have sent these bytes. */
  users?: readonly string[];
}

interface MemoryKey {
  readonly job: JobId;
  digest: string | undefined;
}

/** The tables of the store. Several store instances can share them. */
export interface MemoryData {
  readonly jobs: Map<JobId, MemoryJob>;
  /** Quotas by owner and key. */
  readonly quotas: Map<string, StoredQuota>;
  readonly blobs: Map<string, Uint8Array>;
  /** Copies of objects by storage key. */
  readonly objects: Map<string, MemoryObject>;
  /** Idempotency keys by owner and key. */
  readonly keys: Map<string, MemoryKey>;
  /** The position of an event is its index plus 1. */
  events: { readonly event: JobEvent; readonly key: string | undefined }[];
  term: number;
  leader: NodeId | undefined;
  renewedAt: number;
  readonly locks: Map<string, StoredLock>;
  /** The highest fencing token of all deleted locks. */
  fenceFloor: number;
  /** All nodes by their key, the newest last. */
  readonly nodes: Map<
    string,
    RegisteredNode & NodeRow & { joinedAt?: number; isRemoved: boolean; temporary?: TemporaryKey | undefined }
  >;
  /** Tokens by their ID. */
  readonly tokens: Map<string, { readonly hash: string; readonly token: StoredToken }>;
  /** Sessions and tickets, by their hash. `tokenHash` is the hash of their token. */
  readonly sessions: Map<string, { readonly tokenHash: string; readonly expiresAt: number }>;
}

export const createEmptyData = (): MemoryData => ({
  jobs: new Map(),
  quotas: new Map(),
  blobs: new Map(),
  objects: new Map(),
  keys: new Map(),
  events: [],
  term: 0,
  leader: undefined,
  renewedAt: 0,
  locks: new Map(),
  fenceFloor: 0,
  nodes: new Map(),
  tokens: new Map(),
  sessions: new Map(),
});

/** The tables and the clock that each operation uses. */
export interface MemoryContext {
  readonly data: MemoryData;
  readonly clock: Clock;
}

/** An operation of {@link ResultStore} on the tables in memory. */
export type MemoryOperation<Name extends keyof ResultStore> = (
  context: MemoryContext,
  ...request: Parameters<ResultStore[Name]>
) => Awaited<ReturnType<ResultStore[Name]>>;

/** @throws Fault JOB_NOT_FOUND */
export function requireJob({ data }: MemoryContext, id: JobId): MemoryJob {
  const job = data.jobs.get(id);
  if (!job) throw new Fault('JOB_NOT_FOUND', `job ${id} does not exist`);
  return job;
}

export function toJobFacts(job: MemoryJob): JobFacts {
  const { state, generation, sealed, items, cut, spec } = job;
  const { retries, retryDelayMs } = spec.options;
  const facts = { state, generation, sealed, items, cut, retries, retryDelayMs, reduces: spec.functions.reduce };
  return { ...facts, openInput: getOpenFacts(spec), startAt: job.startAt };
}

export function toJobRecord(job: MemoryJob, { clock }: Pick<MemoryContext, 'clock'>): JobRecord {
  const { spec, state, generation, sealed, items, cut, failure, createdAt, finishedAt } = job;
  const sandboxes = job.sandboxes && [...job.sandboxes];
  return {
    ...(job.kept > 0 && { kept: job.kept }),
    ...(job.rejected !== undefined && { rejected: job.rejected }),
    ...(job.repeated && { repeated: job.repeated }),
    spec,
    state,
    generation,
    sealed,
    items,
    cut,
    failure,
    sandboxes,
    command: job.command,
    createdAt,
    ...describeTimes(spec, job, clock.now()),
    ...getOverdue({ ...job, openInput: getOpenInput(spec) }, clock.now()),
    finishedAt,
  };
}

export const toJobCounts = (job: MemoryJob): JobCounts => countParts([...job.parts.values()], job.kept);

/** Returns the counts of these parts. `kept` is the number of further items that have a result. */
export function countParts(parts: readonly StoredPart[], kept = 0): JobCounts {
  const countItems = (chosen: readonly StoredPart[]) =>
    chosen.filter(({ kind }) => kind === 'map').reduce((sum, { from, to }) => sum + to - from, 0);
  const failed = parts.filter(({ state }) => state === 'failed').sort(comparePosition);
  return {
    committed: kept + countItems(parts.filter(({ state }) => state === 'committed')),
    failed: countItems(failed),
    open: parts.filter(isPartOpen).length,
    firstFailure: failed.find(({ fatal }) => !fatal)?.failure,
    fatal: failed.find(({ fatal }) => fatal)?.failure,
  };
}

const kinds = ['split', 'map', 'reduce', 'gather', 'main'] as const;

/** Compares two parts by their order in lists and pages. */
export function comparePosition(a: StoredPart, b: StoredPart): number {
  return kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || a.from - b.from || a.to - b.to || a.tries - b.tries;
}

/** Changes the state of a job and adds an event. If the job ends, its open parts are cancelled. */
export function moveJob(context: MemoryContext, job: MemoryJob, to: JobState, failure?: Failure): void {
  const now = toEpochMs(context.clock.now());
  job.state = move(jobTransitions, job, to, 'the store').state;
  if (isJobEnded(to)) {
    job.finishedAt = now;
    job.failure = failure;
    for (const part of job.parts.values())
      if (isPartOpen(part)) job.parts.set(part.part, { ...part, state: 'cancelled' });
    job.staged.clear();
  }
  publishState(context, job);
}

export function publishState(context: MemoryContext, job: MemoryJob): void {
  const { state, generation, failure, spec } = job;
  publishEvent(context, {
    event: 'state',
    job: spec.job,
    at: context.clock.now(),
    state,
    generation,
    ...(failure && { failure }),
  });
}

export function publishEvent({ data }: MemoryContext, event: JobEvent, key?: string): void {
  data.events.push({ event, key });
}
