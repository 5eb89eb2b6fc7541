import { createHash } from 'node:crypto';
import type { AttemptRef, Assignment } from '@das/contracts';

/*
 * The trace of a job. The spans of the job and of its attempts are created after the end of the job, from the times that the database
 * recorded (apps/telemetry/src/traces). Their IDs are computed from the IDs of the job and the attempt. So services and scripts can
 * already refer to them while the job runs.
 */

/** Every item below this number is sampled. It is half of the limit of parts in a trace, which leaves room for failed and slow parts. */
const firstItems = 1_000;
/** After the first items, the number of each sampled item is about 1.1 times as high as the previous one. */
const factor = 1.1;

/**
 * Returns whether a range contains a sampled item. The gaps between these items grow, so a job with a million items has at most about 1,070
 * sampled parts, however it is divided. The rule needs no size of the job, which is unknown while `split` runs.
 */
function hasSampledItem(from: number, to: number): boolean {
  if (from < firstItems) return to > from;
  const step = Math.ceil(Math.log(from / firstItems) / Math.log(factor));
  // The computed step can be wrong by one, because the logarithm is not exact.
  return [step - 1, step, step + 1].some((n) => {
    const item = Math.floor(firstItems * factor ** n);
    return item >= from && item < to;
  });
}

const toSpanId = (key: string): string => createHash('sha256').update(key).digest('hex').slice(0, 16);

export const toJobSpanId = (job: string): string => toSpanId(job);
export const toAttemptSpanId = ({ job, generation, part, attempt }: AttemptRef): string =>
  toSpanId(`${job}/${generation}/${part}/${attempt}`);

/** Returns the trace ID in a traceparent, or undefined if the trace is not sampled. */
export function findTraceId(traceparent: string | undefined): string | undefined {
  const [, traceId, , flags = '0'] = traceparent?.split('-') ?? [];
  return Number.parseInt(flags, 16) % 2 === 1 ? traceId : undefined;
}

/** Replaces the span ID in a traceparent. If `isTraced` is false, the child spans are not recorded. */
function withSpanId(traceparent: string, spanId: string, isTraced: boolean): string {
  const [version, traceId, , flags] = traceparent.split('-');
  return `${version}-${traceId}-${spanId}-${isTraced ? flags : '00'}`;
}

type Range = Pick<Assignment, 'kind' | 'from' | 'to'>;

/** Returns whether scripts record their own spans in a part. The trace of a large job keeps these parts as its sample. */
export const isSampledPart = ({ kind, from, to }: Range): boolean => kind !== 'map' || hasSampledItem(from, to);

/** Returns the traceparent for spans that belong to several attempts of a job. The parameter `traceparent` is the one of the job. */
export const createJobTraceparent = (
  traceparent: string | undefined,
  job: string,
  attempts: readonly Range[],
): string | undefined => traceparent && withSpanId(traceparent, toJobSpanId(job), attempts.some(isSampledPart));

/** Returns the traceparent for the spans of one attempt. The parameter `traceparent` is the one of the job. */
export const createAttemptTraceparent = (
  traceparent: string | undefined,
  attempt: AttemptRef & Range,
): string | undefined => traceparent && withSpanId(traceparent, toAttemptSpanId(attempt), isSampledPart(attempt));
