import {
  type Logger,
  type Meter,
  type ProxyTracerProvider,
  type Span,
  type Tracer,
  diag,
  logs,
  metrics,
  trace,
} from '@opentelemetry/api';
import { envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { NodeSDK, type NodeSDKConfiguration } from '@opentelemetry/sdk-node';
import { RandomIdGenerator, type ReadableSpan, type TracerProvider } from '@opentelemetry/sdk-trace';
import { setTimeout as wait } from 'node:timers/promises';
import type { ServiceIdentity } from '../service-identity.js';
import { createMetricReaders } from './metric-readers.js';

const scope = 'das-node';
/** Maximum time for the last export (ms), so that an unresponsive collector does not delay the shutdown. */
const shutdownMsMax = 2_000;
let isFirst = true;

/** A running instance of the SDK. */
export interface Export {
  /** Sends the remaining data, then stops. Never rejects, because an unavailable collector must not affect the service. */
  readonly shutdown: () => Promise<void>;
}

/** The export of the spans of one service. `flush` sends the ended spans at once. */
export interface SpanExport extends Export {
  readonly tracer: Tracer;
  readonly flush: () => Promise<void>;
}

/** Starts to export the spans of a service. Spans get random IDs, unless `createSpanId` returns one. */
export function exportSpans(identity: ServiceIdentity, createSpanId?: () => string | undefined): SpanExport {
  // A killed node loses the spans that it has not sent, and the SDK would keep them for 5 s.
  process.env['OTEL_BSP_SCHEDULE_DELAY'] ||= '1000';
  const random = new RandomIdGenerator();
  const idGenerator = {
    generateTraceId: () => random.generateTraceId(),
    generateSpanId: () => createSpanId?.() ?? random.generateSpanId(),
  };
  const sdk = startSdk(identity, { idGenerator, metricReaders: [], logRecordProcessors: [] });
  const provider = (trace.getTracerProvider() as ProxyTracerProvider).getDelegate() as TracerProvider;
  releaseGlobals();
  return { ...sdk, tracer: provider.getTracer(scope), flush: () => provider.forceFlush() };
}

/**
 * Attributes a span to another service and node. A root also loses its parent, which has only given it a trace ID. The API has no options
 * for this, so the function changes the public fields that the exporters read.
 */
export function reassignSpan(span: Span, identity: ServiceIdentity, { isRoot }: { readonly isRoot: boolean }): void {
  const { resource } = span as Partial<ReadableSpan>;
  Object.assign(
    span,
    { resource: resource?.merge(createResource(identity)) },
    isRoot && { parentSpanContext: undefined },
  );
}

const createResource = ({ node, service }: ServiceIdentity) =>
  resourceFromAttributes({
    'service.name': service,
    'service.namespace': scope,
    'service.instance.id': `${node}/${service}`,
    'das.node': node,
  });

/** Starts to export the metrics of a service, every `intervalMs`. */
export function exportMetrics(identity: ServiceIdentity, intervalMs: number): Export & { readonly meter: Meter } {
  const metricReaders = createMetricReaders(process.env, intervalMs);
  const sdk = startSdk(identity, { metricReaders, spanProcessors: [], logRecordProcessors: [] });
  const meter = metrics.getMeter(scope);
  releaseGlobals();
  return { ...sdk, meter };
}

/** Starts to export the log lines of a service. */
export function exportLogs(identity: ServiceIdentity): Export & { readonly logger: Logger } {
  const sdk = startSdk(identity, { spanProcessors: [], metricReaders: [] });
  const logger = logs.getLogger(scope);
  releaseGlobals();
  return { ...sdk, logger };
}

/** Starts an instance of the SDK. It reads the OTEL_* variables of the process. An empty list in `options` turns a signal off. */
function startSdk(identity: ServiceIdentity, options: Partial<NodeSDKConfiguration>): Export {
  // With OTEL_LOG_LEVEL, each instance registers a logger, and prints a warning if one exists.
  diag.disable();
  const sdk = new NodeSDK({
    serviceName: identity.service,
    resource: createResource(identity),
    // The default detectors add a dozen attributes of the process, which Zipkin's format repeats in each span.
    ...(process.env['OTEL_NODE_RESOURCE_DETECTORS'] ? {} : { resourceDetectors: [envDetector] }),
    // A process has only one context manager. The SDK accepts `null` for this case, although its types do not.
    ...(isFirst ? {} : { contextManager: null as never }),
    // The bus and the API pass `traceparent` themselves.
    textMapPropagator: null,
    ...options,
  });
  isFirst = false;
  sdk.start();
  const shutdown = () => sdk.shutdown().catch(() => undefined);
  return { shutdown: () => Promise.race([shutdown(), wait(shutdownMsMax, undefined, { ref: false })]) };
}

/** Unregisters the global providers, so that the next instance can register its own. The providers continue to work. */
function releaseGlobals(): void {
  trace.disable();
  metrics.disable();
  logs.disable();
}
