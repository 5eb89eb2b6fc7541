// @tier ci
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { isExported, loadConfig, loadSdk } from '@das/platform';
import { until } from '@das/testing';
import { telemetryConfig } from './config.js';
import { type Sample, metrics } from './core/metrics.js';
import { observeMetrics } from './observe-metrics.js';

afterEach(() => jest.restoreAllMocks());

it('exports the names, units and values of the samples, and sends the last ones at the shutdown', async () => {
  jest.replaceProperty(process, 'env', { ...process.env, OTEL_METRICS_EXPORTER: 'console' });
  const print = jest.spyOn(console, 'dir').mockImplementation(() => undefined);
  const { meter, shutdown } = (await loadSdk()).exportMetrics({ node: 'a', service: 'telemetry' }, 60_000);
  observeMetrics(meter, async (): Promise<Sample[]> => [
    { metric: metrics.slots, attributes: { node: 'a' }, value: 3 },
    { metric: metrics.log, attributes: { level: 'warn' }, value: 1 },
    { metric: metrics.log, attributes: { level: 'error' }, value: 2 },
  ]);
  await shutdown();
  expect(print.mock.calls.map(([metric]: unknown[]) => metric)).toMatchObject([
    {
      descriptor: { name: 'das.executor.slots', unit: '{slot}', type: 'OBSERVABLE_GAUGE' },
      dataPoints: [{ attributes: { node: 'a' }, value: 3 }],
    },
    {
      descriptor: { name: 'das.log.messages', unit: '{message}', type: 'OBSERVABLE_COUNTER' },
      dataPoints: [
        { attributes: { level: 'warn' }, value: 1 },
        { attributes: { level: 'error' }, value: 2 },
      ],
    },
  ]);
});

it('stops exporting a gauge that has no sample any more, and still exports an unchanged one', async () => {
  jest.replaceProperty(process, 'env', { ...process.env, OTEL_METRICS_EXPORTER: 'console' });
  const print = jest.spyOn(console, 'dir').mockImplementation(() => undefined);
  const { meter, shutdown } = (await loadSdk()).exportMetrics({ node: 'a', service: 'telemetry' }, 100);
  let nodes = ['a', 'b'];
  observeMetrics(meter, async () => nodes.map((node) => ({ metric: metrics.slots, attributes: { node }, value: 3 })));
  await until(() => print.mock.calls.length > 0);
  nodes = ['a'];
  print.mockClear();
  // The first of these exports may have read its samples before the change.
  await until(() => print.mock.calls.length > 1);
  await shutdown();
  expect(print.mock.lastCall).toMatchObject([{ dataPoints: [{ attributes: { node: 'a' }, value: 3 }] }, {}]);
});

it('reaches a collector for gRPC whose address has no scheme', async () => {
  await using collector = createServer().on('stream', (stream) => stream.on('error', () => undefined));
  await once(collector.listen(0, '127.0.0.1'), 'listening');
  const env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: `127.0.0.1:${(collector.address() as AddressInfo).port}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_EXPORTER_OTLP_INSECURE: 'true',
  };
  expect(isExported(env, 'metrics')).toBe(true);
  expect(loadConfig(telemetryConfig, env)).toHaveProperty('OTEL_EXPORTER_OTLP_ENDPOINT');
  // Jest's module system cannot load the OTLP exporters.
  const program = `const sdk = await (await import('@das/platform')).loadSdk();
    const { meter } = sdk.exportMetrics({ node: 'a', service: 'telemetry' }, 100);
    meter.createObservableGauge('slots').addCallback((gauge) => gauge.observe(1));
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: __dirname, env });
  const [, headers] = await once(collector, 'stream').finally(() => child.kill());
  await once(child, 'exit');
  expect(headers).toMatchObject({ ':path': '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export' });
});
