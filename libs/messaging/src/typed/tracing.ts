import { type Context, type Span, SpanKind, SpanStatusCode, type Tracer, context, trace } from '@opentelemetry/api';
import { getErrorMessage } from '@das/kernel';

const traceparentFormat = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;

/** Returns the active span in the W3C format. Returns undefined if there is no span or tracing is off. */
export function getTraceparent(): string | undefined {
  const span = trace.getSpanContext(context.active());
  if (span === undefined) return undefined;
  return `00-${span.traceId}-${span.spanId}-${span.traceFlags.toString(16).padStart(2, '0')}`;
}

/**
 * Returns `base` (default: the active context) with the sender's span as parent. Returns `base` itself if the traceparent is missing or
 * malformed.
 */
export function toRemoteContext(traceparent: string | undefined, base: Context = context.active()): Context {
  if (traceparent === undefined) return base;
  const [, traceId, spanId, flags] = traceparentFormat.exec(traceparent) ?? [];
  if (traceId === undefined || spanId === undefined || flags === undefined) return base;
  return trace.setSpanContext(base, { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true });
}

/** Runs `act` with the span of `traceparent` as the parent of its spans. A missing or malformed traceparent changes nothing. */
export const continueTrace = <T>(traceparent: string | undefined, act: () => T): T =>
  context.with(toRemoteContext(traceparent), act);

/**
 * Runs `act`, in a new span if `parent` contains a span. Heartbeats and polls belong to no trace, so they create no spans. `tracer` is
 * undefined if tracing is off.
 */
export async function runInSpan<T>(
  tracer: Tracer | undefined,
  name: string,
  kind: SpanKind,
  parent: Context,
  act: () => Promise<T>,
): Promise<T> {
  if (tracer === undefined || trace.getSpanContext(parent) === undefined) return context.with(parent, act);
  const span = tracer.startSpan(name, { kind }, parent);
  try {
    return await context.with(trace.setSpan(parent, span), act);
  } catch (error) {
    recordFailure(span, error);
    throw error;
  } finally {
    span.end();
  }
}

export function recordFailure(span: Span, error: unknown): void {
  span.setStatus({ code: SpanStatusCode.ERROR, message: getErrorMessage(error) });
  if (error instanceof Error) span.recordException(error);
}

export { SpanKind };
