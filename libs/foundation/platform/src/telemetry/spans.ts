import { runInSpan, toLinkedContext, toRemoteContext } from '@das/messaging';
import { type Attributes, type Tracer, context, createContextKey } from '@opentelemetry/api';
import { toJobSpanId } from './job-trace.js';

interface ServiceTracer {
  readonly tracer: Tracer;
  /** The value of DAS_TRACE_DETAILS. */
  readonly hasDetails: boolean;
}

const tracerKey = createContextKey('das tracer');
const findTracer = () => context.active().getValue(tracerKey) as ServiceTracer | undefined;

/** Runs `act` with the tracer of a service, which the other functions of this file use, also in asynchronous calls. */
export const withTracer = <T>(tracer: ServiceTracer, act: () => T): T =>
  context.with(context.active().setValue(tracerKey, tracer), act);

/**
 * Returns the traceparent to store with a new job. It names the span of the client, or else the span of the job, which is then the root of
 * a new trace. If tracing is off, returns `client`.
 */
export function beginJobTrace(job: string, client: string | undefined): string | undefined {
  // This span only gets a trace ID and the decision of the sampler. It never ends, so it is not sent.
  const span = findTracer()?.tracer.startSpan('job', { root: client === undefined }, toRemoteContext(client));
  if (span === undefined) return client;
  const { traceId, traceFlags } = span.spanContext();
  const parent = client?.includes(traceId) === true ? client.split('-')[2] : toJobSpanId(job);
  return `00-${traceId}-${parent}-${traceFlags.toString(16).padStart(2, '0')}`;
}

export interface SpanOptions {
  /** A span in the trace of a job. The new span begins a trace with a link to it. Default: the new span is a child of the active span. */
  readonly traceparent?: string | undefined;
  readonly attributes?: Attributes;
}

/**
 * Runs `act` in a span of the calling service, if DAS_TRACE_DETAILS is true. Otherwise, the log lines of `act` only get the trace ID of
 * `traceparent`. If `act` throws, the error is recorded in the span and thrown again.
 */
export function withSpan<T>(
  name: string,
  { traceparent, ...options }: SpanOptions,
  act: () => T | Promise<T>,
): Promise<T> {
  const own = findTracer();
  return runInSpan(own?.hasDetails ? own.tracer : undefined, name, options, toLinkedContext(traceparent), act);
}
