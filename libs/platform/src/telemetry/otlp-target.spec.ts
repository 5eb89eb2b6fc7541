import { findOtlpTarget } from './otlp-target.js';

describe('the target of OpenTelemetry data', () => {
  const OTEL_EXPORTER_OTLP_ENDPOINT = 'http://collector:4318/';

  it.each([
    [{ OTEL_EXPORTER_OTLP_ENDPOINT }, 'http://collector:4318/v1/traces', 'http/json'],
    [
      { OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://a/traces' },
      'https://a/traces',
      'http/json',
    ],
    [
      { OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf' },
      'http://collector:4318/v1/traces',
      'http/protobuf',
    ],
  ])('follows %j', (env, url, protocol) => {
    expect(findOtlpTarget(env, 'traces')).toEqual({ url, protocol });
  });

  it.each([{}, { OTEL_SDK_DISABLED: 'true' }, { OTEL_TRACES_EXPORTER: 'none' }])('does not exist for %j', (env) => {
    const endpoint = Object.keys(env).length === 0 ? {} : { OTEL_EXPORTER_OTLP_ENDPOINT };
    expect(findOtlpTarget({ ...endpoint, ...env }, 'traces')).toBeUndefined();
  });

  it('is refused for an invalid URL, which the error does not contain', () => {
    const env = { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://user:hu/sh@collector' };
    expect(() => findOtlpTarget(env, 'logs')).toThrow(
      /^OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: expected http:\/\/host:port$/,
    );
  });

  it('is refused for a protocol that is not supported', () => {
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' };
    expect(() => findOtlpTarget(env, 'metrics')).toThrow('expected http/json or http/protobuf (given: "grpc")');
  });
});
