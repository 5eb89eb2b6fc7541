import { trimTrailingSlashes } from '@das/kernel';
import { ConfigError, type Env } from '../config.js';

const protocols = ['http/json', 'http/protobuf'] as const;

/** Address and protocol of an OpenTelemetry collector for traces, metrics or logs. */
export interface OtlpTarget {
  readonly url: string;
  readonly protocol: (typeof protocols)[number];
}

/**
 * Returns the target for traces, metrics or logs from the standard environment variables of OpenTelemetry. Returns undefined if the
 * variables do not enable the export. The exporters and the SDK read all other variables themselves: headers, certificates, compression,
 * timeouts, limits and samplers.
 * Source: "OpenTelemetry Environment Variable Specification" and "OpenTelemetry Protocol Exporter".
 * @throws ConfigError for an invalid URL, or a protocol that is not supported.
 */
export function findOtlpTarget(env: Env, signal: 'traces' | 'metrics' | 'logs'): OtlpTarget | undefined {
  const name = signal.toUpperCase();
  if (env['OTEL_SDK_DISABLED']?.toLowerCase() === 'true' || env[`OTEL_${name}_EXPORTER`] === 'none') return undefined;
  // OTEL_EXPORTER_OTLP_ENDPOINT contains a base URL, so the path is added to it. The variables for only traces, metrics or logs contain a
  // complete URL.
  const base = env['OTEL_EXPORTER_OTLP_ENDPOINT'];
  const own = `OTEL_EXPORTER_OTLP_${name}_ENDPOINT`;
  const url = env[own] || (base && `${trimTrailingSlashes(base)}/v1/${signal}`);
  if (!url) return undefined;
  // The error of an exporter would contain the URL, which may have a password.
  if (!/^https?:/.test(url) || !URL.canParse(url))
    throw new ConfigError([
      { variable: env[own] ? own : 'OTEL_EXPORTER_OTLP_ENDPOINT', message: 'expected http://host:port' },
    ]);
  return { url, protocol: readProtocol(env, name) };
}

function readProtocol(env: Env, name: string): OtlpTarget['protocol'] {
  const given = env[`OTEL_EXPORTER_OTLP_${name}_PROTOCOL`] || env['OTEL_EXPORTER_OTLP_PROTOCOL'] || 'http/json';
  const protocol = protocols.find((known) => known === given);
  if (protocol !== undefined) return protocol;
  const message = `expected ${protocols.join(' or ')} (given: ${JSON.stringify(given)}); collectors receive both on port 4318`;
  throw new ConfigError([{ variable: 'OTEL_EXPORTER_OTLP_PROTOCOL', message }]);
}
