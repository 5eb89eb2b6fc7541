import { isExported } from './exporters.js';

describe('the export of OpenTelemetry data', () => {
  const OTEL_EXPORTER_OTLP_ENDPOINT = 'http://collector:4318/';

  it.each([
    [{ OTEL_EXPORTER_OTLP_ENDPOINT }, ['traces', 'metrics', 'logs']],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, ['traces', 'metrics', 'logs']],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_TRACES_EXPORTER: 'none' }, ['metrics', 'logs']],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_SDK_DISABLED: 'true' }, []],
    [{ OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'https://a/logs' }, ['logs']],
    [{ OTEL_TRACES_EXPORTER: 'zipkin, console' }, ['traces']],
    [{}, []],
  ])('follows %j', (env, signals) => {
    expect((['traces', 'metrics', 'logs'] as const).filter((signal) => isExported(env, signal))).toEqual(signals);
  });

  it('is refused for an invalid URL, which the error does not contain', () => {
    const env = { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://user:hu/sh@collector' };
    expect(() => isExported(env, 'logs')).toThrow(/^OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: expected http:\/\/host:port$/);
  });

  it.each([
    [{ OTEL_EXPORTER_OTLP_PROTOCOL: 'udp' }, 'expected one of http/protobuf, http/json, grpc (given: "udp")'],
    [{ OTEL_METRICS_EXPORTER: 'zipkin' }, 'OTEL_METRICS_EXPORTER: expected one of otlp, console'],
    [{ OTEL_METRICS_EXPORTER: 'prometheus' }, 'set DAS_METRICS_PORT'],
  ])('is refused for %j', (env, message) => {
    expect(() => isExported({ OTEL_EXPORTER_OTLP_ENDPOINT, ...env }, 'metrics')).toThrow(message);
  });
});
