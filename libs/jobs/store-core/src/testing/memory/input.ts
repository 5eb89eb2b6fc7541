import { type ReplyOf, type RequestOf, isAsleep, limits } from '@das/contracts';
import type * as contracts from '@das/contracts';
import {
  decideAppend,
  decideRestart,
  decideSeal,
  findOnlyPart,
  getFirstState,
  startOnlyPart,
} from '../../core/input.js';
import { createLeaseFailure, decideExpiry, mayStartBlock } from '../../core/open-jobs.js';
import { takeItemsPage } from '../../core/pages.js';
import { isPartOpen, toOpenPart } from '../../core/parts.js';
import { createBundleNotFoundFault, checkBlock, checkDigest, checkSpec } from '../../rules/request-checks.js';
import { needsAdmission } from '../../core/quotas.js';
import { findStartTime } from '../../rules/job-times.js';
import { findEarlier, findQuotas, setQuotas, toLeaderRecord } from './quotas.js';
import { continueJob, recordDeletion } from './retries.js';
import { findCopies } from './objects.js';
import { pages, formatRestartNote } from '../../rules/reply-pages.js';
import { releaseKey, findJobByKey, sealKey, claimKey, compareStoredKey } from './idempotency-keys.js';
import {
  type MemoryOperation,
  type MemoryJob,
  type MemoryContext,
  toJobFacts,
  requireJob,
  moveJob,
  toJobRecord,
  publishEvent,
  publishState,
} from './data.js';

type Ask<O> = RequestOf<O>;

export const createJob: MemoryOperation<'createJob'> = (context, request, raw) => {
  const { spec, codeText, block } = request;
  const existing = context.data.jobs.get(spec.job) ?? findJobByKey(context, request);
  if (existing) return { job: toJobRecord(existing, context), existed: true, ...compareStoredKey(context, request) };
  checkSpec(spec);
  if (spec.bundle === undefined) checkDigest('spec.code', spec.code, codeText);
  else if (findCopies(context, [spec.code]).length === 0) throw createBundleNotFoundFault(spec.code);
  if (block) checkBlock(block, raw);
  const now = context.clock.now();
  const job: MemoryJob = {
    spec,
    ...getFirstState(request),
    generation: 1,
    cut: 0,
    nextStartAt: 0,
    rateRevision: 0,
    failure: undefined,
    sandboxes: undefined,
    nodeWork: new Map(),
    command: undefined,
    printed: [],
    createdAt: now,
    startAt: findStartTime(spec.options, now),
    touchedAt: context.clock.now(),
    addedAt: context.clock.now(),
    finishedAt: undefined,
    blocks: block ? [{ ...block, data: raw.slice() }] : [],
    parts: new Map(),
    outputs: new Map(),
    staged: new Map(),
    checkpoints: new Map(),
    inputOf: undefined,
    resultsOf: [],
    kept: 0,
    objects: new Set(request.objects),
  };
  if (spec.retry !== undefined) continueJob(context, job, spec.retry);
  if (spec.bundle === undefined) context.data.blobs.set(spec.code, new TextEncoder().encode(codeText));
  context.data.jobs.set(spec.job, job);
  job.isAsleep = isAsleep(toJobRecord(job, context));
  setQuotas(context, job);
  const started = isHeld(context, job) ? undefined : startJob(context, job, request);
  claimKey(context, request);
  publishState(context, job);
  return { job: { ...toLeaderRecord(context, job), ...findEarlier(context, job) }, existed: false, started };
};

const isHeld = (context: MemoryContext, job: MemoryJob): boolean =>
  findQuotas(context, job).some((quota) => needsAdmission(quota, context.clock.now()));

/** Assigns the only part of the job to the node that the request names. Returns undefined if the leader must assign the parts. */
function startJob(
  { data: { term } }: MemoryContext,
  job: MemoryJob,
  request: Ask<typeof contracts.createJob>,
): ReplyOf<typeof contracts.createJob>['started'] {
  const kind = findOnlyPart(request, job);
  if (kind === undefined || request.startOn === undefined) return undefined;
  const part = startOnlyPart(kind, request.startOn, term, job.createdAt);
  job.parts.set(part.part, part);
  job.cut = job.items;
  return { term, part: toOpenPart(part) };
}

export const appendBlock: MemoryOperation<'appendBlock'> = (context, request, raw) => {
  const job = requireJob(context, request.job);
  checkBlock(request.block, raw);
  const outcome = decideAppend({
    job: toJobFacts(job),
    stored: job.blocks.findLast(({ no }) => no === request.block.no),
    blocks: job.blocks.length,
    part: request.attempt && job.parts.get(request.attempt.part),
    request,
  });
  if (outcome === 'stored') {
    job.blocks.push({ ...request.block, data: raw.slice() });
    job.items = request.block.to;
    for (const sha256 of request.objects ?? []) job.objects.add(sha256);
    job.addedAt = context.clock.now();
  }
  if (outcome === 'stored' || outcome === 'same') job.touchedAt = context.clock.now();
  if (request.isOpen !== true) return { outcome };
  return { outcome, items: job.items, ...(outcome === 'stored' && startBlock(context, job, request)) };
};

/** Assigns the new item of an open job to the node that the request names, if the rules permit it. */
function startBlock(context: MemoryContext, job: MemoryJob, { block, startOn }: Ask<typeof contracts.appendBlock>) {
  const hasOpenPart = [...job.parts.values()].some(isPartOpen);
  if (startOn === undefined || !mayStartBlock({ ...job, hasOpenPart, needsAdmission: isHeld(context, job) }, block))
    return {};
  const { term } = context.data;
  const part = startOnlyPart('map', startOn, term, job.addedAt, block.from);
  job.parts.set(part.part, part);
  job.cut = block.to;
  return { job: toJobRecord(job, context), started: { term, part: toOpenPart(part) } };
}

export const sealJob: MemoryOperation<'sealJob'> = (context, request) => {
  const job = requireJob(context, request.job);
  const decision = decideSeal(toJobFacts(job), request);
  if (decision === 'seal') {
    job.touchedAt = context.clock.now();
    if (request.isOpen !== true) sealKey(context, request);
    seal(context, job);
  }
  return { outcome: decision === 'seal' ? 'sealed' : decision, job: toJobRecord(job, context) };
};

function seal(context: MemoryContext, job: MemoryJob): void {
  Object.assign(job, { sealed: true, state: 'running' });
  publishState(context, job);
}

export const renewJob: MemoryOperation<'renewJob'> = (context, request) => {
  const job = requireJob(context, request.job);
  job.touchedAt = context.clock.now();
  if (request.rejected) job.rejected = Math.max(job.rejected ?? 0, request.rejected);
  return { state: job.state, sealed: job.sealed, items: job.items };
};

export const expireJob: MemoryOperation<'expireJob'> = (context, request) => {
  const job = requireJob(context, request.job);
  const { openInput } = toJobFacts(job);
  const outcome = decideExpiry({ ...job, openInput }, context.clock.now());
  if (outcome === 'sealed') seal(context, job);
  if (outcome === 'cancelled' && openInput) moveJob(context, job, 'cancelled', createLeaseFailure(openInput));
  return { outcome };
};

export const abandonJob: MemoryOperation<'abandonJob'> = (context, request) => {
  if (context.data.jobs.get(request.job)?.state !== 'submitted') return {};
  context.data.jobs.delete(request.job);
  releaseKey(context, request.job);
  return {};
};

export const deleteJob: MemoryOperation<'deleteJob'> = (context, request) => {
  const job = context.data.jobs.get(request.job);
  if (job?.finishedAt === undefined) return { outcome: job === undefined ? 'unknown' : 'unfinished' };
  const users = [...context.data.jobs.values()].filter(
    (other) => other.inputOf === job || other.resultsOf.includes(job),
  );
  const retries = users.reverse().map(({ spec }) => spec.job);
  if (retries.length > 0) return { outcome: 'referenced', retries: retries.slice(0, pages.retriesMax) };
  context.data.jobs.delete(request.job);
  releaseKey(context, request.job);
  recordDeletion(job);
  return { outcome: 'deleted' };
};

export const restartSplit: MemoryOperation<'restartSplit'> = (context, { attempt, reason }) => {
  const job = requireJob(context, attempt.job);
  const decision = decideRestart(toJobFacts(job), job.parts.get(attempt.part), attempt.attempt, attempt.generation);
  if (decision.outcome !== 'restarted') return { outcome: decision.outcome };
  const { generation, part } = decision;
  Object.assign(job, { generation, sealed: false, items: 0, cut: 0, blocks: [] });
  Object.assign(job, { parts: new Map([[part.part, part]]), outputs: new Map(), staged: new Map() });
  publishEvent(context, {
    event: 'note',
    job: attempt.job,
    at: context.clock.now(),
    message: formatRestartNote(generation, reason),
  });
  publishState(context, job);
  return { outcome: 'restarted', generation };
};

export const readItems: MemoryOperation<'readItems'> = (context, request) => {
  const job = requireJob(context, request.job);
  const blocks =
    request.generation === job.generation ? (job.inputOf ?? job).blocks.map((b) => ({ ...b, bytes: b.data })) : [];
  const { to, pieces } = takeItemsPage(blocks, request.from, request.to, limits.pageBytesMax);
  return { body: { from: request.from, to }, raw: Buffer.concat(pieces) };
};

export const listBlocks: MemoryOperation<'listBlocks'> = (context, { job: id, generation, after }) => {
  const job = requireJob(context, id);
  const rest = generation === job.generation ? (job.inputOf ?? job).blocks.filter(({ no }) => no > after) : [];
  const page = rest.slice(0, pages.blocksMax).map(({ data, ...head }) => ({ ...head, bytes: data.length }));
  return { blocks: page, more: rest.length > page.length };
};

/** Returns one page of a script. */
export const readBlob: MemoryOperation<'readBlob'> = (context, { digest, chunk }) => {
  const blob = context.data.blobs.get(digest);
  const size = limits.pageBytesMax;
  const chunks = blob ? Math.max(1, Math.ceil(blob.length / size)) : 0;
  const raw = blob?.subarray(chunk * size, (chunk + 1) * size) ?? new Uint8Array();
  return { body: { found: blob !== undefined && chunk < chunks, chunks }, raw };
};
