import {
  type Failure,
  type JobCounts,
  type JobRecord,
  type JobView,
  changeableFields,
  getOpenInput,
  isJobEnded,
  toExtensionView,
  toRepeated,
} from '@das/contracts';
import { toIsoString } from '@das/kernel';
import { findTraceId } from '@das/platform';
import { toShownCounts } from '@das/store-core';

/** Converts a job to its representation in the API. If `counts` is missing and the job succeeded, reports all its items as committed. */
export function toJobView(record: JobRecord, counts: JobCounts | undefined): JobView {
  const { spec, createdAt, startAt } = record;
  const open = getOpenInput(spec);
  const counted = counts ?? { committed: record.state === 'succeeded' ? record.items : 0, failed: 0 };
  const finished = record.finishedAt === undefined ? {} : toFinishTimes(record.createdAt, record.finishedAt);
  return {
    id: spec.job,
    name: spec.name,
    owner: spec.owner,
    tenant: spec.options.tenant,
    folder: spec.options.origin?.folder,
    ...toExtensionView(spec),
    ...(spec.retry === undefined ? {} : { retryOf: spec.retry.of }),
    ...(spec.options.reuse && { reused: { of: spec.options.reuse, items: record.kept ?? 0 } }),
    ...(record.kept && { keptItems: record.kept }),
    ...(spec.retry?.mixed && { mixedResults: spec.retry.mixed }),
    ...(spec.options.outputFiles === true ? { outputFiles: true } : {}),
    ...(spec.notes && { notes: spec.notes, annotations: spec.annotations }),
    state: record.state,
    generation: record.generation,
    contact: spec.contact,
    code: { digest: spec.code, entry: spec.filename, ...(spec.bundle && { bundle: spec.bundle }) },
    ...(spec.command === undefined || spec.command.once === true ? {} : { outputFormat: spec.command.results }),
    ...(spec.command?.once === true ? { command: toCommandView(record.command) } : {}),
    ...(spec.options.venv === undefined ? {} : { venv: spec.options.venv }),
    placement: spec.options.placement,
    hosts: spec.options.hosts,
    context: spec.options.context,
    metadata: spec.options.metadata,
    network: spec.options.network,
    functions: spec.functions,
    ...(spec.input.kind === 'blocks' && spec.input.files === true && { inputFiles: true }),
    ...(open && { open }),
    items: { total: record.items, final: record.sealed, ...toShownCounts(counted, record.rejected) },
    ...(record.repeated && { repeated: toRepeated(record.repeated) }),
    traceId: findTraceId(spec.traceparent),
    openParts: counts?.open ?? 0,
    ...(!isJobEnded(record.state) && { options: pickChangeable(spec.options) }),
    createdAt: toIsoString(record.createdAt),
    ...(startAt !== undefined && { startAt: toIsoString(startAt) }),
    ...(spec.options.deadlineMs && { deadlineAt: toIsoString((startAt ?? createdAt) + spec.options.deadlineMs) }),
    ...finished,
    limits: spec.options.limits,
    ...(record.sandboxes === undefined ? {} : { sandboxes: record.sandboxes }),
    failure: record.failure,
  };
}

const pickChangeable = (options: object): NonNullable<JobView['options']> =>
  Object.fromEntries(Object.entries(options).filter(([key]) => changeableFields.some(({ path }) => path === key)));

/** Converts the state of a command for the API. Returns an empty object if the command has not started. */
function toCommandView(run: JobRecord['command']): NonNullable<JobView['command']> {
  if (run === undefined) return {};
  const { startedAt, endedAt, ...rest } = run;
  return {
    ...rest,
    startedAt: toIsoString(startedAt),
    ...(endedAt === undefined ? {} : { endedAt: toIsoString(endedAt) }),
  };
}

function toFinishTimes(createdAt: number, at: number): Pick<JobView, 'finishedAt' | 'wallMs'> {
  return { finishedAt: toIsoString(at), wallMs: Math.max(0, at - createdAt) };
}

/** Returns the reason why an ended job has no result. */
export function toFailure(record: JobRecord): Failure {
  if (record.failure !== undefined) return record.failure;
  if (record.state === 'cancelled') return { code: 'JOB_CANCELLED', message: 'the job was cancelled' };
  return { code: 'INTERNAL', message: `the job is ${record.state}` };
}
