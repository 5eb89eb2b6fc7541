import type { Tracer } from '@opentelemetry/api';
import type { Env } from '../config.js';
import { isExported, loadSdk } from './exporters.js';
import { withTracer } from './spans.js';
import type { ServiceIdentity } from '../service-identity.js';

export { getTraceparent } from '@das/messaging';

/** Tracing of one service. */
export interface Tracing {
  /** The tracer for requests between services. Undefined if tracing or its details are off. */
  readonly tracer: Tracer | undefined;
  /** Runs `act` with the tracer of this service. Every `withSpan` inside `act` uses this tracer, also in asynchronous calls. */
  run<T>(act: () => T): T;
  /** Sends the remaining spans. Gives up after 2 s. */
  shutdown(): Promise<void>;
}

/**
 * Starts tracing if the OTEL_* variables name an exporter for traces. Otherwise, nothing is loaded. Each service of a process has its own
 * tracer, and its spans contain the name of the service.
 */
export async function startTracing(identity: ServiceIdentity, env: Env, hasDetails = false): Promise<Tracing> {
  if (!isExported(env, 'traces')) return { tracer: undefined, run: (act) => act(), shutdown: async () => undefined };
  const { tracer, shutdown } = (await loadSdk()).exportSpans(identity);
  return {
    tracer: hasDetails ? tracer : undefined,
    run: (act) => withTracer({ tracer, hasDetails }, act),
    shutdown,
  };
}
