import { loadSdk } from '@das/platform';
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
