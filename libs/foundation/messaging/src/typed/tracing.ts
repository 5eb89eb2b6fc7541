import {
  type Context,
  type Span,
  SpanKind,
  type SpanOptions,
  SpanStatusCode,
  TraceFlags,
  type Tracer,
  context,
  trace,
} from '@opentelemetry/api';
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

/** Like {@link toRemoteContext}, for work that the span of `traceparent` causes but does not wait for. See {@link runInSpan}. */
export function toLinkedContext(traceparent: string | undefined, base: Context = context.active()): Context {
  const remote = toRemoteContext(traceparent, base);
  const cause = remote === base ? undefined : trace.getSpanContext(remote);
  return cause === undefined ? base : trace.setSpanContext(base, { ...cause, isRemote: false });
}

/**
 * Runs `act`, in a new span if `parent` contains a sampled span. Heartbeats and polls belong to no trace, so they create no spans. The new
 * span is a child only of a running span or of a remote caller. Otherwise it begins a trace with a link, because Jaeger reports a child
 * outside its parent as clock skew. Without `tracer`, no span is created.
 */
export async function runInSpan<T>(
  tracer: Tracer | undefined,
  name: string,
  options: SpanOptions,
  parent: Context,
  act: () => T | Promise<T>,
): Promise<T> {
  const cause = tracer && trace.getSpan(parent);
  if (!tracer || !cause || (cause.spanContext().traceFlags & TraceFlags.SAMPLED) === 0)
    return context.with(parent, act);
  const isChild = cause.isRecording() || cause.spanContext().isRemote === true;
  const link = isChild ? {} : { root: true, links: [{ context: cause.spanContext() }] };
  const span = tracer.startSpan(name, { ...options, ...link, startTime: readExactTime() }, parent);
  try {
    return await context.with(trace.setSpan(parent, span), act);
  } catch (error) {
    recordFailure(span, error);
    throw error;
  } finally {
    span.end(readExactTime());
  }
}

/**
 * Returns the time in ms since 1970, with a fraction. The SDK would round the start of a span down, so that a short child could end after
 * its parent. If the system clock was set after the start of the process, returns whole milliseconds.
 */
function readExactTime(): number {
  // oxlint-disable-next-line no-restricted-globals -- The SDK reads this clock for all other spans.
  const exact = performance.timeOrigin + performance.now();
  // oxlint-disable-next-line no-restricted-globals -- The SDK reads this clock too.
  const whole = Date.now();
  return Math.abs(exact - whole) < 2 ? exact : whole;
}

function recordFailure(span: Span, error: unknown): void {
  span.setStatus({ code: SpanStatusCode.ERROR, message: getErrorMessage(error) });
  if (error instanceof Error) span.recordException(error);
}

export { SpanKind };
