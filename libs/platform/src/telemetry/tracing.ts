import { recordFailure, toRemoteContext } from '@das/messaging';
import {
  type Attributes,
  type Context,
  type Span,
  type Tracer,
  context,
  createContextKey,
  trace,
} from '@opentelemetry/api';
import type { Env } from '../config.js';
import { isExported, loadSdk } from './exporters.js';
import type { ServiceIdentity } from '../service-identity.js';

export { getTraceparent } from '@das/messaging';

/** Tracing of one service. */
export interface Tracing {
  /** Undefined if tracing is off. */
  readonly tracer: Tracer | undefined;
  /** Runs `act` with the tracer of this service. Every {@link withSpan} inside `act` uses this tracer, also in asynchronous calls. */
  run<T>(act: () => T): T;
  /** Sends the remaining spans. Gives up after 2 s. */
  shutdown(): Promise<void>;
}

const tracerKey = createContextKey('das tracer');

/**
 * Starts tracing if the OTEL_* variables name an exporter for traces. Otherwise, nothing is loaded. Each service of a process has its own
 * tracer, and its spans contain the name of the service.
 */
export async function startTracing(identity: ServiceIdentity, env: Env): Promise<Tracing> {
  if (!isExported(env, 'traces')) return { tracer: undefined, run: (act) => act(), shutdown: async () => undefined };
  const { tracer, shutdown } = (await loadSdk()).exportSpans(identity);
  return {
    tracer,
    run: (act) => context.with(context.active().setValue(tracerKey, tracer), act),
    shutdown,
  };
}

/** Runs `act` with a span of another process as parent of its spans. */
export const withParentSpan = <T>(traceparent: string | undefined, act: () => T): T =>
  context.with(toRemoteContext(traceparent), act);

export interface SpanOptions {
  /** Parent of the span, e.g. the traceparent of the job (default: the active span). */
  readonly traceparent?: string | undefined;
  readonly attributes?: Attributes;
}

/**
 * Runs `fn` in a span of the calling service. If `fn` throws, the error is recorded in the span and thrown again. If tracing is off, the
 * span does nothing.
 */
export async function withSpan<T>(name: string, options: SpanOptions, fn: (span: Span) => T | Promise<T>): Promise<T> {
  const parent: Context = options.traceparent === undefined ? context.active() : toRemoteContext(options.traceparent);
  const tracer = (parent.getValue(tracerKey) as Tracer | undefined) ?? trace.getTracer('off');
  const span = tracer.startSpan(name, { attributes: options.attributes ?? {} }, parent);
  try {
    return await context.with(trace.setSpan(parent, span), () => fn(span));
  } catch (error) {
    recordFailure(span, error);
    throw error;
  } finally {
    span.end();
  }
}
