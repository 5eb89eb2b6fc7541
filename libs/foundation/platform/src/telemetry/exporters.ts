import type { Tracer } from '@opentelemetry/api';
import { ConfigError, type Env } from '../config.js';
import type { ServiceIdentity } from '../service-identity.js';
import type * as Sdk from './sdk.js';
import { withTracer } from './spans.js';

/** A kind of data that OpenTelemetry exports. */
export type Signal = 'traces' | 'metrics' | 'logs';

const protocols = ['http/protobuf', 'http/json', 'grpc'];

/**
 * Returns true if the OTEL_* variables name an exporter or a collector for this signal. The SDK would also export without them, to
 * localhost, and it would replace a wrong value silently.
 * @throws ConfigError for an invalid URL, or an unknown exporter or protocol.
 */
export function isExported(env: Env, signal: Signal): boolean {
  const name = signal.toUpperCase();
  const exporter = `OTEL_${name}_EXPORTER`;
  if (env['OTEL_SDK_DISABLED']?.toLowerCase() === 'true' || env[exporter] === 'none') return false;
  const endpoints = [`OTEL_EXPORTER_OTLP_${name}_ENDPOINT`, 'OTEL_EXPORTER_OTLP_ENDPOINT'];
  if (![exporter, ...endpoints].some((variable) => env[variable])) return false;
  const protocolVariables = [`OTEL_EXPORTER_OTLP_${name}_PROTOCOL`, 'OTEL_EXPORTER_OTLP_PROTOCOL'];
  for (const variable of protocolVariables) checkChoice(variable, env[variable], protocols);
  // The variable of the signal wins. The general one may be meant for another protocol.
  const endpoint = endpoints.find((variable) => env[variable]);
  const protocol = protocolVariables.map((variable) => env[variable]).find(Boolean);
  if (endpoint) checkUrl(endpoint, env[endpoint], protocol);
  checkUrl('OTEL_EXPORTER_ZIPKIN_ENDPOINT', env['OTEL_EXPORTER_ZIPKIN_ENDPOINT']);
  const exporters = signal === 'traces' ? ['otlp', 'zipkin', 'console'] : ['otlp', 'console'];
  for (const given of env[exporter]?.split(',') ?? []) checkChoice(exporter, given.trim(), exporters);
  return true;
}

/** Loads the SDK. Call it only if a signal is exported, because it needs time and memory (ADR 22). */
export const loadSdk = (): Promise<typeof Sdk> => import('./sdk.js');

function checkUrl(variable: string, given: string | undefined, protocol?: string): void {
  if (!given) return;
  const isGrpc = protocol === 'grpc';
  const url = isGrpc && !given.includes('://') ? `https://${given}` : given;
  if ((isGrpc ? /^(?:https?|unix):/ : /^https?:/).test(url) && URL.canParse(url)) return;
  // The message omits the URL, because it may contain a password.
  throw new ConfigError([{ variable, message: `expected http://host:port${isGrpc ? ', or host:port' : ''}` }]);
}

function checkChoice(variable: string, given: string | undefined, choices: readonly string[]): void {
  if (!given || choices.includes(given)) return;
  const hint = given === 'prometheus' ? '; for Prometheus, set DAS_METRICS_PORT instead' : '';
  const message = `expected one of ${choices.join(', ')} (given: ${JSON.stringify(given)})${hint}`;
  throw new ConfigError([{ variable, message }]);
}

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
