import {
  type JobCounts,
  type OpenPart,
  formatJobCursor,
  hasNodeStatistics,
  getOwner,
  getResultKind,
  limits,
  isJobEnded,
  isOutputOfItems,
  parseJobCursor,
} from '@das/contracts';
import type { PartId } from '@das/kernel';
import { takeOutputPage } from '../../core/pages.js';
import { createNodeStatistics } from '../../rules/node-statistics.js';
import { listFits } from '../../rules/job-nodes.js';
import { type StoredPart, toOpenPart, isPartOpen, toPartView } from '../../core/parts.js';
import { takeFittingJson, takeFittingParts, pages } from '../../rules/reply-pages.js';
import {
  type MemoryContext,
  type MemoryOperation,
  type MemoryJob,
  comparePosition,
  countParts,
  toJobCounts,
  requireJob,
  toJobRecord,
} from './data.js';
import { findEarlier, toLeaderRecord } from './quotas.js';

const sortByCreation = (jobs: Iterable<MemoryJob>): MemoryJob[] =>
  [...jobs].sort((a, b) => a.createdAt - b.createdAt || (a.spec.job < b.spec.job ? -1 : 1));

function toPage(
  context: MemoryContext,
  all: readonly MemoryJob[],
  hasGaps = false,
): ReturnType<MemoryOperation<'loadJobs'>> {
  const jobs = all.slice(0, pages.jobsMax).map((job) => ({
    record: { ...toLeaderRecord(context, job), ...(hasGaps && findEarlier(context, job)) },
    counts: toJobCounts(job),
  }));
  return { jobs, more: all.length > jobs.length };
}

export const loadJobs: MemoryOperation<'loadJobs'> = (context, { after, job, isUrgent = false }) => {
  if (job !== undefined) return toPage(context, [context.data.jobs.get(job) ?? []].flat(), true);
  const all = sortByCreation(context.data.jobs.values());
  const rest = all
    .slice(all.findIndex((j) => j.spec.job === after) + 1)
    .filter(({ state, isAsleep }) => state !== 'submitted' && !isJobEnded(state) && isAsleep !== true);
  const mayWait = ({ cut, items, state, createdAt }: MemoryJob): boolean =>
    cut === 0 && items > 0 && state === 'running' && createdAt <= context.clock.now() - limits.urgentJobsMs;
  return toPage(context, isUrgent ? rest.filter((one) => !mayWait(one)) : rest, isUrgent);
};

export const wakeJobs: MemoryOperation<'wakeJobs'> = (context) => {
  const isDue = ({ isAsleep, state, startAt = 0 }: MemoryJob): boolean =>
    isAsleep === true && !isJobEnded(state) && startAt <= context.clock.now() + limits.wakeAheadMs;
  const due = [...context.data.jobs.values()].filter(isDue);
  for (const job of due.slice(0, pages.jobsMax)) job.isAsleep = false;
  return toPage(context, due);
};

export const loadParts: MemoryOperation<'loadParts'> = (context, request) => {
  const job = requireJob(context, request.job);
  if (request.generation !== job.generation) return { parts: [], more: false };
  const { range } = request;
  const isInside = ({ kind, from, to }: StoredPart): boolean =>
    range === undefined || (kind === range.kind && from >= range.from && to <= range.to);
  const { page, more } = listPartsAfter(
    job,
    (part) => isPartOpen(part) && isInside(part),
    request.after,
    pages.openPartsMax,
  );
  const parts = takeFittingParts(
    page.map((part): OpenPart => toOpenPart(part, context.clock.now())),
    limits.pageBytesMax,
  );
  const counts = range && { counts: countParts([...job.parts.values()].filter(isInside)) };
  const fits = (range ?? request.after) === undefined && listFits(job.nodeWork.values());
  return { parts, more: more || parts.length < page.length, ...counts, ...fits };
};

export const listParts: MemoryOperation<'listParts'> = (context, request) => {
  const job = requireJob(context, request.job);
  const isListed = ({ state }: StoredPart): boolean =>
    request.failedOnly === true ? state === 'failed' : request.withDivided === true || state !== 'replaced';
  const { page, more } = listPartsAfter(job, isListed, request.after, request.limit);
  const parts = page.map((part) => toPartView(part, job));
  const fitting = takeFittingJson(parts, limits.pageBytesMax);
  return { parts: fitting, more: more || fitting.length < parts.length, generation: job.generation };
};

function listPartsAfter(job: MemoryJob, wanted: (part: StoredPart) => boolean, after: PartId | undefined, max: number) {
  const last = after && job.parts.get(after);
  const rest = [...job.parts.values()].filter((part) => wanted(part) && (!last || comparePosition(part, last) > 0));
  rest.sort(comparePosition);
  return { page: rest.slice(0, max), more: rest.length > max };
}

type RowKey = { readonly commit?: number | undefined; readonly from: number; readonly seq: number };
const compareRows = (a: RowKey, b: RowKey): number =>
  (a.commit ?? 0) - (b.commit ?? 0) || a.from - b.from || a.seq - b.seq;

export const readOutput: MemoryOperation<'readOutput'> = (context, request) => {
  const job = requireJob(context, request.job);
  const { after, kind, bucket } = request;
  const earlier = isOutputOfItems(request) ? job.resultsOf.flatMap(({ outputs }) => [...outputs.values()]) : [];
  const byCommit = after?.commit !== undefined;
  const kept = earlier.filter(({ failed }) => !failed).map((row) => ({ ...row, commit: 0 }));
  const rows = [...job.outputs.values(), ...kept]
    .filter((row) => row.kind === kind && row.bucket === bucket)
    .filter(({ commit, from, seq }) => !after || compareRows({ commit: byCommit ? commit : 0, from, seq }, after) > 0)
    .map(({ commit = 0, ...row }) => ({ ...row, ...(byCommit && { commit }) }))
    .sort(compareRows);
  const page = takeOutputPage(rows, request, true, limits.pageBytesMax);
  const { state, generation } = job;
  const heads = page.rows.map(({ data: _, ...head }) => head);
  return {
    body: { rows: heads, more: page.more, state, generation },
    raw: Buffer.concat(page.rows.map(({ data }) => data)),
  };
};

export const readOutcomes: MemoryOperation<'readOutcomes'> = ({ data }, { jobs, owner }) => {
  const found = [...new Set(jobs)].flatMap((id) => data.jobs.get(id) ?? []);
  const visible = found.filter(({ spec }) => owner === undefined || owner === getOwner(spec));
  return { jobs: visible.map((job) => ({ job: job.spec.job, state: job.state, ...findSmallResult(job) })) };
};

function findSmallResult({ spec, state, items, outputs, resultsOf }: MemoryJob): { result?: string } {
  const [row, second] = outputs.values();
  const isWhole = row?.kind === 'map' && second === undefined && row.from === 0 && row.to === items;
  const isResult = state === 'succeeded' && getResultKind(spec.functions) === 'map' && resultsOf.length === 0;
  return isWhole && isResult && row.bytes <= limits.inlineCharsMax ? { result: Buffer.from(row.data).toString() } : {};
}

export const getJob: MemoryOperation<'getJob'> = (context, request) => {
  const job = context.data.jobs.get(request.job);
  if (job === undefined) return {};
  const view = { job: toJobRecord(job, context), counts: toJobCounts(job) };
  if (request.withNodeStatistics !== true || !hasNodeStatistics(job.spec)) return view;
  return { ...view, nodeStatistics: createNodeStatistics(view.job, [...job.nodeWork.values()]) };
};

/** Lists jobs, newest first. */
export const listJobs: MemoryOperation<'listJobs'> = (context, request) => {
  const after = request.cursor === undefined ? undefined : parseJobCursor(request.cursor);
  const isAfter = ({ createdAt, spec }: MemoryJob): boolean =>
    after === undefined || createdAt < after.createdAt || (createdAt === after.createdAt && spec.job < after.job);
  const rest = sortByCreation(context.data.jobs.values())
    .reverse()
    .filter(isAfter)
    .filter(({ state }) => request.state === undefined || state === request.state)
    .filter(({ spec }) => request.owner === undefined || request.owner === getOwner(spec))
    .filter(({ spec }) => request.folder === undefined || request.folder === spec.options.origin?.folder)
    .filter(({ spec }) => request.tenant === undefined || request.tenant === spec.options.tenant)
    .filter(({ spec }) => request.code === undefined || request.code === spec.code)
    .filter(({ spec }) => request.once === undefined || request.once === (spec.command?.once === true))
    .filter(({ spec }) => (spec.options.sample !== undefined) === (request.sample ?? false));
  const views = rest
    .slice(0, request.limit)
    .map((job) => ({ record: toJobRecord(job, context), counts: toListedCounts(job) }));
  const page = takeFittingJson(views, limits.pageBytesMax);
  const last = page.at(-1);
  return {
    jobs: page.map(({ record }) => record),
    counts: page.map(({ counts }) => counts),
    ...(rest.length > page.length &&
      last && {
        next: formatJobCursor(last.record.createdAt, last.record.spec.job),
      }),
  };
};

function toListedCounts(job: MemoryJob): JobCounts {
  const { committed, failed, open } = toJobCounts(job);
  return { committed, failed, open };
}

export const listRepeats: MemoryOperation<'listRepeats'> = (context, { job, kind, from, limit }) => {
  const later = requireJob(context, job).repeats?.filter((one) => one.kind === kind && one.to > from) ?? [];
  return { repeats: later.sort((a, b) => a.from - b.from).slice(0, limit) };
};
