import {
  type AttemptRef,
  type BlockHead,
  type InputKind,
  type JobState,
  type PartKind,
  type ReplyOf,
  type RequestOf,
  type appendBlock,
  type createJob,
  type sealJob,
  hasSharedLimit,
  isJobEnded,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { createRequestFault } from './invalid-request.js';
import {
  type JobFacts,
  type StoredPart,
  createPart,
  getLastAttempt,
  isPartOpen,
  mayCommit,
  withAttempts,
  hasKey,
} from './parts.js';

export type CreateRequest = RequestOf<typeof createJob>;
type AppendRequest = RequestOf<typeof appendBlock>;
export type AppendOutcome = ReplyOf<typeof appendBlock>['outcome'];

export interface FirstState {
  readonly state: JobState;
  readonly sealed: boolean;
  readonly items: number;
}

/**
 * Returns the initial state of a job: `running` if its items are known or it is open, `splitting` if `split` returns them, otherwise `submitted` until
 * its upload is sealed.
 */
export function getFirstState({ spec, items, block, awaitsSeal }: CreateRequest): FirstState {
  const { input } = spec;
  const start = { state: awaitsSeal === true ? 'submitted' : 'running', sealed: awaitsSeal !== true } as const;
  if (input.kind === 'none') return { state: 'running', sealed: true, items: 0 };
  if (input.kind === 'range') return { ...start, items: countRangeItems(input) };
  if (input.kind === 'split') return { state: 'splitting', sealed: false, items: 0 };
  if (spec.retry !== undefined) return { ...start, items: items ?? 0 };
  if (input.open !== undefined) return { state: 'running', sealed: false, items: 0 };
  if (items === undefined && block === undefined) return { state: 'submitted', sealed: false, items: 0 };
  const stored = block?.to ?? 0;
  if (block && (block.no !== 0 || block.from !== 0))
    throw createRequestFault('block', 'the first block, starting with item 0');
  if ((items ?? stored) !== stored) throw createRequestFault('items', `${stored} items, as in the block`);
  return { state: 'running', sealed: true, items: stored };
}

function countRangeItems({ from, to }: Extract<InputKind, { kind: 'range' }>): number {
  if (to < from) throw createRequestFault('spec.input.to', 'a range that does not end before its start');
  return to - from;
}

export interface AppendInput {
  readonly job: JobFacts;
  /** The stored block with the same number as the new block, if there is one. */
  readonly stored: BlockHead | undefined;
  /** Number of stored blocks in this generation. */
  readonly blocks: number;
  /** The part whose attempt appends the block. Undefined for an upload. */
  readonly part: StoredPart | undefined;
  readonly request: AppendRequest;
}

/**
 * Decides whether the store accepts a block of items. An upload can append blocks while the job is `submitted`, and `split` can append them
 * while its attempt is live.
 * @throws Fault REQUEST_INVALID if the block does not follow the stored blocks.
 */
export function decideAppend({ job, stored, blocks, part, request }: AppendInput): AppendOutcome {
  if (request.isOpen === true) return decideOpenAppend(job, stored, request);
  if (isJobEnded(job.state)) return 'jobEnded';
  if (request.generation !== job.generation) return 'staleAttempt';
  if (request.attempt && !mayAppend(job, part, request.attempt.attempt)) return 'staleAttempt';
  const { block } = request;
  if (stored) return isSameBlock(stored, block) ? 'same' : 'different';
  if (job.sealed || (!request.attempt && job.state !== 'submitted'))
    throw createRequestFault('job', 'a job with incomplete input');
  if (block.no !== blocks || block.from !== job.items)
    throw createRequestFault('block', `block ${blocks}, starting with item ${job.items}`);
  return 'stored';
}

/** A repeated block is confirmed even after the end of the job. So `closed` always means that the items were not added. */
function decideOpenAppend(
  job: JobFacts,
  stored: BlockHead | undefined,
  { block, keyHash }: AppendRequest,
): AppendOutcome {
  if (block.no !== block.from) throw createRequestFault('block.no', 'the number of the first item');
  if (!job.openInput) return 'closed';
  if (!hasKey(job.openInput, keyHash)) return 'otherKey';
  if (stored && isSameBlock(stored, block)) return 'same';
  if (job.sealed || job.state !== 'running') return 'closed';
  return block.from === job.items ? 'stored' : 'different';
}

function mayAppend(job: JobFacts, part: StoredPart | undefined, attempt: number): boolean {
  return job.state === 'splitting' && part !== undefined && part.kind === 'split' && hasLiveAttempt(part, attempt);
}

/** Returns whether the part is open and this attempt of it is live. */
function hasLiveAttempt(part: StoredPart, attempt: number): boolean {
  return isPartOpen(part) && part.attempts.some((a) => a.attempt === attempt && a.state === 'live');
}

/**
 * Returns whether an attempt is live: its generation is current, its job has not ended, its part is open, and the attempt has not ended. An
 * attempt that is not live never becomes live again.
 */
export function isAttemptLive(
  job: Pick<JobFacts, 'state' | 'generation'>,
  part: StoredPart | undefined,
  { generation, attempt }: Pick<AttemptRef, 'generation' | 'attempt'>,
): boolean {
  return !isJobEnded(job.state) && job.generation === generation && part !== undefined && hasLiveAttempt(part, attempt);
}

/**
 * Returns the node of an attempt that may use the files of its job. An attempt that was lost with its node may still do so until its part
 * has a later attempt, because the leader adopts it when the node returns.
 */
export function findLiveNode(...[job, part, ref]: Parameters<typeof isAttemptLive>): NodeId | undefined {
  if (part === undefined) return undefined;
  const isOpen = !isJobEnded(job.state) && job.generation === ref.generation && mayCommit(part, ref.attempt);
  const mayContinue = isOpen && (hasLiveAttempt(part, ref.attempt) || getLastAttempt(part) === ref.attempt);
  return mayContinue ? part.attempts.find(({ attempt }) => attempt === ref.attempt)?.node : undefined;
}

const isSameBlock = (a: BlockHead, b: BlockHead): boolean =>
  a.digest === b.digest && a.from === b.from && a.to === b.to;

/** @throws Fault REQUEST_INVALID unless the job can still get results of an earlier job. */
export function checkKeptResults({ state }: Pick<JobFacts, 'state'>): void {
  if (state !== 'submitted') throw createRequestFault('job', 'a job that is still being submitted');
}

/**
 * Decides whether an upload or the input of an open job is complete. The request can be repeated.
 * @throws Fault REQUEST_INVALID if the sender counted a different number of items than the store.
 */
export function decideSeal(job: JobFacts, { generation, items, isOpen }: RequestOf<typeof sealJob>): SealDecision {
  if (isOpen === true) return decideOpenSeal(job, items);
  if (isJobEnded(job.state)) return 'jobEnded';
  if (generation !== job.generation || items !== job.items)
    throw createRequestFault('items', `${job.items} items, as stored in generation ${job.generation}`);
  if (job.sealed) return 'sealed';
  if (job.state !== 'submitted')
    throw createRequestFault('job', 'an upload, but the items of this job come from split()');
  return 'seal';
}

type SealDecision = 'seal' | ReplyOf<typeof sealJob>['outcome'];

function decideOpenSeal(job: JobFacts, items: number): SealDecision {
  if (!job.openInput || (!job.sealed && job.state !== 'running')) return 'closed';
  if (items !== job.items) return 'different';
  return job.sealed ? 'sealed' : 'seal';
}

export type RestartDecision =
  | { readonly outcome: 'restarted'; readonly generation: number; readonly part: StoredPart }
  | { readonly outcome: 'staleAttempt' | 'jobEnded' };

/**
 * Starts a new generation of items. The new `split` part keeps the number of tries of the old one. If the number started at 0 again, a
 * `split` that yields different items on each try and then fails would be retried forever.
 */
export function decideRestart(
  job: JobFacts,
  part: StoredPart | undefined,
  attempt: number,
  generation: number,
): RestartDecision {
  if (isJobEnded(job.state)) return { outcome: 'jobEnded' };
  const live = generation === job.generation && mayAppend(job, part, attempt);
  if (!part || !live) return { outcome: 'staleAttempt' };
  return { outcome: 'restarted', generation: job.generation + 1, part: createPart('split', 0, 1, part.tries) };
}

/**
 * Returns the kind of a new job's only part, if the request asks the store to assign this part immediately. Returns undefined if the job
 * can have several parts, because the leader must share them between the nodes.
 */
export function findOnlyPart(
  { spec, startOn }: CreateRequest,
  { state, items }: FirstState,
): Extract<PartKind, 'map' | 'main'> | undefined {
  if (startOn === undefined || state !== 'running' || spec.retry !== undefined) return undefined;
  if (hasSharedLimit(spec.options) || (spec.options.delayMs ?? spec.options.startAt) !== undefined) return undefined;
  if (spec.input.kind === 'none') return 'main';
  return items === 1 ? 'map' : undefined;
}

/** Returns the only part of a new job, or the part of a new `item` of an open job. Its first attempt is live on the node. */
export const startOnlyPart = (kind: PartKind, node: NodeId, term: number, startedAt: number, item = 0): StoredPart =>
  withAttempts(createPart(kind, item, item + 1, 0), [{ attempt: 1, node, term, state: 'live', startedAt }]);
