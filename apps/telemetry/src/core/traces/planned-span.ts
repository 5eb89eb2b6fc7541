import type { PartId } from '@das/kernel';

export type SpanAttributes = Readonly<Record<string, string | number | undefined>>;

/** Another span. Without `traceId`, it is in the same trace. */
export interface SpanLink {
  readonly traceId?: string;
  readonly spanId: string;
}

/** Identifies an attempt within its job. */
export interface AttemptName {
  readonly part: PartId;
  readonly attempt: number;
}

/** A span of the trace of a job. Times are in ms since 1970 by the clock of the database. Children lie within their parent. */
export interface PlannedSpan {
  /** Undefined for a random ID. */
  readonly id?: string;
  readonly name: string;
  /** The service and the node that did the work. */
  readonly service: 'job-splitter' | 'executor' | 'results-store';
  readonly node: string;
  readonly start: number;
  readonly end: number;
  readonly attributes?: SpanAttributes;
  readonly error?: string | undefined;
  /** The attributes of one `exception` event for each failure. */
  readonly exceptions?: readonly SpanAttributes[];
  /** The earlier attempt or job that this one repeats, completely or partly. */
  readonly link?: SpanLink | undefined;
  readonly children: readonly PlannedSpan[];
}
