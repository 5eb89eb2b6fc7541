import type { JobRecord, ListedPart } from '@das/contracts';
import { type Attempt, toAttemptSpan } from './attempt-span.js';
import { isUnmeasured } from './part-selection.js';
import type { AttemptName, PlannedSpan, SpanLink } from './planned-span.js';

/** The span IDs that the services have used while the job ran. */
export interface SpanIds {
  readonly job: string;
  readonly toAttemptId: (name: AttemptName) => string;
}

interface Run {
  readonly part: ListedPart;
  readonly attempt: Attempt;
}

/** The parts that a trace shows. */
export interface TracedParts {
  readonly parts: readonly ListedPart[];
  /** Number of the parts that were read, including those that the trace omits. */
  readonly total: number;
  /** Set if the job has more parts than were read: the last part that was read. */
  readonly unreadAfter?: string | undefined;
}

/** Returns the span of the job. Its children are the attempts, in the order of their start. `earlier` is the job that a retry continues. */
export function planJobTrace(job: JobRecord, traced: TracedParts, ids: SpanIds, earlier?: SpanLink): PlannedSpan {
  const { spec, state, items, createdAt, finishedAt = createdAt, failure } = job;
  const children = toAttemptSpans(traced.parts, ids);
  return {
    id: ids.job,
    name: `job ${spec.name}`,
    service: 'job-splitter',
    node: spec.contact,
    start: Math.min(createdAt, children[0]?.start ?? createdAt),
    end: children.reduce((last, { end }) => Math.max(last, end), finishedAt),
    attributes: {
      'das.job': spec.job,
      'das.job.name': spec.name,
      'das.job.state': state,
      'das.job.items': items,
      'das.job.retry_of': spec.retry?.of,
      'das.parts.total': traced.total,
      'das.parts.omitted': traced.total - traced.parts.length,
      'das.parts.unread_after': traced.unreadAfter,
    },
    error: state === 'succeeded' ? undefined : (failure?.message ?? state),
    link: earlier,
    children,
  };
}

function toAttemptSpans(parts: readonly ListedPart[], { toAttemptId }: SpanIds): PlannedSpan[] {
  const runs = parts.flatMap((part) => part.attempts.map((attempt): Run => ({ part, attempt })));
  const origins = findOrigins(runs);
  const merged = new Set(origins.values());
  const toId = (run: Run): string => {
    const { part, attempt } = origins.get(run) ?? run;
    return toAttemptId({ part: part.part, attempt: attempt.attempt });
  };
  return runs
    .filter((run) => !merged.has(run))
    .map((run) => {
      const previous = findPrevious(origins.get(run) ?? run, runs);
      return { ...toAttemptSpan(run.part, run.attempt), id: toId(run), link: previous && { spanId: toId(previous) } };
    })
    .sort((one, other) => one.start - other.start);
}

/**
 * Finds the attempts that a recall has divided before any item had ended. The attempt of the kept items has all their time. So the trace
 * shows only that attempt, with the ID that the script got at its start. Returns the divided attempts by the attempts of their kept items.
 */
function findOrigins(runs: readonly Run[]): Map<Run, Run> {
  const origins = new Map<Run, Run>();
  for (const origin of runs.filter(({ attempt }) => isUnmeasured(attempt))) {
    const { node, endedAt } = origin.attempt;
    const kept = runs.find(
      ({ part, attempt }) =>
        part !== origin.part && contains(origin.part, part) && attempt.node === node && attempt.startedAt === endedAt,
    );
    if (kept !== undefined) origins.set(kept, origin);
  }
  return origins;
}

const contains = (outer: ListedPart, { kind, from, to }: ListedPart): boolean =>
  outer.kind === kind && outer.from <= from && to <= outer.to;

/** Returns the previous attempt of the same part. For the first attempt of a retried item, returns the attempt in which the item failed. */
function findPrevious({ part, attempt }: Run, runs: readonly Run[]): Run | undefined {
  const earlier = part.attempts.findLast((other) => other.attempt < attempt.attempt);
  if (earlier !== undefined) return runs.find((run) => run.part === part && run.attempt === earlier);
  if (part.tries === 0) return undefined;
  // If the item was returned before it began, several parts contain it. The smallest one has run it.
  return runs
    .filter((run) => run.attempt.state === 'committed' && run.part.tries === part.tries - 1 && contains(run.part, part))
    .sort((one, other) => one.part.to - one.part.from - (other.part.to - other.part.from))[0];
}
