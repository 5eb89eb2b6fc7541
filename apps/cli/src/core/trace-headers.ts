import { isTraceparent } from '@das/contracts';

/**
 * Returns the headers with which a job continues the trace in the environment variable `TRACEPARENT`. An invalid value causes only a note,
 * because a problem of tracing must not prevent a job.
 */
export function toTraceHeaders(traceparent: string | undefined, note: (text: string) => void): Record<string, string> {
  if (isTraceparent(traceparent)) return { traceparent };
  if (traceparent)
    note(
      'the job does not continue your trace, because TRACEPARENT is invalid; unset it, or use the form 00-TRACE_ID-SPAN_ID-01 with 32 and 16 lowercase hexadecimal digits',
    );
  return {};
}
