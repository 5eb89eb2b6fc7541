import { MetricsService } from './metrics.service.js';

describe('MetricsService', () => {
  it('counts each measurement once, across batches and requests', async () => {
    const metrics = new MetricsService();
    for (let count = 0; count < 2_500; count++) metrics.count('das_results_bytes_total', 2);
    expect(await metrics.format()).toContain('\ndas_results_bytes_total 5000\n');
    metrics.count('das_results_bytes_total');
    expect(await metrics.format()).toContain('\ndas_results_bytes_total 5001\n');
  });

  it('keeps the names and the buckets of 0.3.0, and adds no label', async () => {
    const metrics = new MetricsService();
    metrics.recordDuration(0.5);
    metrics.recordDuration(61);
    const text = await metrics.format();
    expect(text.match(/(?<=^das_http_request_duration_seconds_).*/gm)).toEqual([
      'count 2',
      'sum 61.5',
      ...[0.005, 0.025, 0.1].map((bound) => `bucket{le="${bound}"} 0`),
      ...[0.5, 2.5, 10, 60].map((bound) => `bucket{le="${bound}"} 1`),
      'bucket{le="+Inf"} 2',
    ]);
    expect(text.match(/^(?!#|das_http)\S+/gm)).toEqual([
      'process_resident_memory_bytes',
      'process_heap_bytes',
      'process_uptime_seconds',
    ]);
  });
});
