import { type OutputRow, type PartKind, type RequestOf, createCancelFailure, endsEarly, isWeak } from '@das/contracts';
import type * as contracts from '@das/contracts';
import type { PartId } from '@das/kernel';
import { type Committed, decideCommit, isSameCommit } from '../../core/commit.js';
import { isRowInside } from '../../core/commit-check.js';
import { completesJob, decideAdvance, hasEndedJob, isWholeResult, type PartTally } from '../../core/advance.js';
import { decideCancel } from '../../core/cancel.js';
import { addNodeWork } from '../../rules/job-nodes.js';
import { addRepeats } from '../../core/repeats.js';
import { decideSave, listOmitted } from '../../core/save-plan.js';
import { checkKeptResults } from '../../core/input.js';
import { createPart, toOpenPart, isPartOpen } from '../../core/parts.js';
import { decideStaging, toCheckpoint, toCheckpointCommit } from '../../core/staging.js';
import { pages, createStagedRowsFault } from '../../rules/reply-pages.js';
import { sliceRows } from '../../rules/request-checks.js';
import {
  type MemoryOperation,
  type MemoryJob,
  type MemoryRow,
  type MemoryContext,
  toJobCounts,
  toJobFacts,
  requireJob,
  moveJob,
  toJobRecord,
} from './data.js';
import { restartSplit } from './input.js';
import { pauseQuota } from './quotas.js';

type Ask<O> = RequestOf<O>;

export const savePlan: MemoryOperation<'savePlan'> = (context, request) => {
  const { data, clock } = context;
  const { term } = data;
  if (request.leaderRef.term !== term) return { outcome: 'staleTerm', term, stale: [] };
  const acts = [...request.parts, ...request.cuts, ...request.attempts, ...request.ended];
  const decided = [...new Set(acts.map((act) => act.job))].map((id) => {
    const job = data.jobs.get(id);
    const now = clock.now();
    const decision = decideSave({ id, job: job && toJobFacts(job), parts: job?.parts ?? new Map(), request, now });
    for (const part of [...decision.inserted, ...decision.updated]) job?.parts.set(part.part, part);
    if (job) job.cut = decision.cut;
    if (job && decision.repeats.length > 0) {
      const { added, counts } = addRepeats(decision.repeats, job.repeats ?? [], job.repeated);
      Object.assign(job, { repeats: [...(job.repeats ?? []), ...added], repeated: counts });
    }
    return { id, decision };
  });
  for (const { job, node, ...saved } of request.fits ?? []) {
    const rows = data.jobs.get(job)?.nodeWork;
    rows?.set(node, { ...rows.get(node), node, saved });
  }
  return { outcome: 'saved', term, ...listOmitted(decided) };
};

export const advanceJob: MemoryOperation<'advanceJob'> = (context, request) => {
  if (request.leaderRef.term !== context.data.term) return { outcome: 'staleTerm' };
  const job = requireJob(context, request.job);
  if (endsEarly(request) && request.generation === job.generation) commitCheckpoints(context, job);
  const tally = { ...toTally(job), done: hasDoneItem(job) };
  const decided = decideAdvance(toJobFacts(job), tally, request);
  if (decided.to) moveJob(context, job, decided.to, decided.failure);
  for (const part of decided.parts) job.parts.set(part.part, part);
  return { outcome: decided.outcome, job: toJobRecord(job, context) };
};

function commitCheckpoints(context: MemoryContext, job: MemoryJob): void {
  for (const part of [...job.parts.values()].filter((one) => isPartOpen(one) && one.checkpointEnd !== undefined)) {
    const request = toCheckpointCommit(
      { job: job.spec.job, generation: job.generation },
      part,
      job.checkpoints.get(part.part)!,
    );
    if (request !== undefined) commitPart(context, request, new Uint8Array());
  }
}

function toTally(job: MemoryJob): PartTally {
  const { open, failed, fatal } = toJobCounts(job);
  return { open, failed, fatal: fatal !== undefined };
}

const hasDoneItem = (job: MemoryJob): boolean =>
  [...job.parts.values()].some(({ kind, state }) => kind === 'map' && state === 'committed');

export const cancelJob: MemoryOperation<'cancelJob'> = (context, request) => {
  const job = context.data.jobs.get(request.job);
  const { outcome, spec } = decideCancel(job, [...(job?.parts.values() ?? [])].some(isPartOpen), request);
  if (!job) return { outcome };
  if (spec !== undefined) Object.assign(job, { spec, isAsleep: false });
  if (outcome === 'cancelled') moveJob(context, job, 'cancelled', createCancelFailure(request.reason));
  return { outcome, job: toJobRecord(job, context) };
};

export const stageOutput: MemoryOperation<'stageOutput'> = (context, request, raw) => {
  const { attempt, runId, rows } = request;
  const job = requireJob(context, attempt.job);
  const part = job.parts.get(attempt.part);
  const { reply, checkpoint, resumes } = decideStaging(job, part, request);
  if (reply.outcome !== 'staged' || !part) return reply;
  const key = toStagedKey(attempt, runId);
  const earlier = resumes === true ? job.checkpoints.get(part.part) : undefined;
  const staged = new Map(job.staged.get(earlier ? toStagedKey({ ...attempt, ...earlier }, earlier.runId) : key));
  for (const row of toMemoryRows(rows, raw)) staged.set(toOutputKey(row), row);
  if (staged.size > pages.stagedRowsMax) throw createStagedRowsFault();
  if (staged.size > 0) job.staged.set(key, staged);
  if (checkpoint !== undefined) {
    job.checkpoints.set(part.part, checkpoint);
    job.parts.set(part.part, { ...part, checkpointEnd: checkpoint.next });
  }
  return { ...reply, ...(earlier && { checkpoint: toCheckpoint(earlier) }) };
};

const toStagedKey = ({ part, attempt }: { part: string; attempt: number }, run = ''): string =>
  `${part} ${attempt} ${run}`;
const toOutputKey = (row: OutputRow): string => `${row.kind} ${row.bucket} ${row.from} ${row.seq}`;

function toMemoryRows(rows: readonly OutputRow[], raw: Uint8Array): MemoryRow[] {
  const data = sliceRows(rows, raw);
  return rows.map((row, i) => ({ ...row, failed: false, data: (data[i] ?? new Uint8Array()).slice() }));
}

export const keepResults: MemoryOperation<'keepResults'> = (context, request, raw) => {
  const { rows = [], objects = [], gaps = [], totals, inDoubt } = request;
  const job = requireJob(context, request.job);
  checkKeptResults(job);
  for (const row of toMemoryRows(rows, raw)) job.outputs.set(toOutputKey(row), row);
  for (const sha256 of objects) job.objects.add(sha256);
  for (const part of gaps.map(({ from, to }) => createPart('map', from, to, 0))) job.parts.set(part.part, part);
  Object.assign(job, totals, inDoubt && { spec: { ...job.spec, inDoubt } });
  return {};
};

export const commitPart: MemoryOperation<'commitPart'> = (context, request, raw) => {
  const job = requireJob(context, request.attempt.job);
  const rows = toMemoryRows(request.rows, raw);
  const part = job.parts.get(request.attempt.part);
  const now = context.clock.now();
  const decision = decideCommit({ job: toJobFacts(job), part, request, now });
  if (decision.outcome === 'itemsDiffer') {
    restartSplit(context, { attempt: request.attempt, reason: decision.reason });
    return { outcome: 'staleAttempt', children: [], failed: [] };
  }
  if (decision.outcome === 'alreadyCommitted') {
    const findParts = (ids: readonly PartId[]) => ids.flatMap((id) => job.parts.get(id) ?? []);
    const open = findParts(decision.children).filter(isPartOpen);
    return {
      outcome: 'alreadyCommitted',
      ...(isSameCommit(decision, open) && { isSame: true }),
      children: open.map((child) => toOpenPart(child, now)),
      failed: findParts(decision.failed).flatMap((failed) => failed.failure ?? []),
      ...(hasEndedJob(request, toJobFacts(job)) && { ended: true }),
    };
  }
  if (decision.outcome === 'committed') {
    const staged = [...job.staged.keys()].some((key) => key.startsWith(`${request.attempt.part} `));
    apply(context, job, request, rows, decision);
    const hasOtherRows = staged || decision.errorLines.length > 0;
    const told = {
      children: decision.children.map((child) => toOpenPart(child, now)),
      failed: [...decision.failed],
      ...(decision.hasResults && { commit: job.lastCommit, hasOtherRows }),
    };
    if (request.mayEndJob !== true || !part || !endIfOver(context, job, part.kind))
      return { outcome: 'committed', ...told };
    return {
      outcome: 'committed',
      ...told,
      ended: true,
      ...(!staged && isWholeResult(part, toJobFacts(job), request.rows) && { whole: true }),
    };
  }
  return { outcome: decision.outcome, children: [], failed: [] };
};

function endIfOver(context: MemoryContext, job: MemoryJob, kind: PartKind): boolean {
  const over = completesJob(kind, { ...toJobFacts(job), gathers: job.spec.functions.gather }, toTally(job));
  if (over) moveJob(context, job, 'succeeded');
  return over;
}

function apply(
  context: MemoryContext,
  job: MemoryJob,
  request: Ask<typeof contracts.commitPart>,
  rows: readonly MemoryRow[],
  decision: Committed,
): void {
  const staged = job.staged.get(toStagedKey(request.attempt, request.runId))?.values() ?? [];
  const kind = job.parts.get(request.attempt.part)?.kind ?? 'map';
  const kept = [...staged].filter((row) => isRowInside(kind, request.done, row));
  const commit = decision.hasResults ? (job.lastCommit = (job.lastCommit ?? 0) + 1) : 0;
  for (const row of [...kept, ...rows, ...decision.errorLines.map(toErrorRow)])
    job.outputs.set(toOutputKey(row), { ...row, commit });
  for (const part of [...decision.settled, ...decision.children]) job.parts.set(part.part, part);
  for (const key of [...job.staged.keys()]) if (key.startsWith(`${request.attempt.part} `)) job.staged.delete(key);
  if (isWeak(request.sandbox)) job.sandboxes = [...new Set([...(job.sandboxes ?? []), request.sandbox])].sort();
  const work = addNodeWork(job.nodeWork.get(request.node)?.work, request);
  if (work !== undefined)
    job.nodeWork.set(request.node, { ...job.nodeWork.get(request.node), node: request.node, work });
  if (decision.pausedUntil !== undefined) pauseQuota(context, job, decision.pausedUntil);
  if (decision.sealed === undefined) return;
  job.sealed = true;
  moveJob(context, job, 'running');
}

function toErrorRow({ item, text }: { item: number; text: string }): MemoryRow {
  const data = new TextEncoder().encode(text);
  return { kind: 'map', bucket: 0, from: item, to: item + 1, seq: 0, bytes: data.length, failed: true, data };
}
