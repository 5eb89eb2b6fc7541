// @tier ci
import { api } from '@das/contracts';
import { clusterForTests, script } from '../support/harness.js';
import type { Span } from '../support/otlp-receiver.js';
import { tracesForTests } from '../support/traces.js';

const { getSettings, readTrace } = tracesForTests();
const running = clusterForTests(() => ({ nodes: 2, env: { ...getSettings(), OTEL_TRACES_EXPORTER: 'otlp' } }));

const lengthMs = ({ startTimeUnixNano, endTimeUnixNano }: Span): number =>
  Number(BigInt(endTimeUnixNano) - BigInt(startTimeUnixNano)) / 1e6;

it('the trace of a job continues the trace of the client, and contains the parents of the spans of scripts', async () => {
  const [traceId, client] = ['4bf92f3577b34da6a3ce929d0e0e4701', '00f067aa0ba902b7'];
  // The slow items make the executors divide their parts.
  const text =
    'import os, time\ndef map(x):\n    time.sleep(3 if x in (30, 31) else 0)\n    return os.environ["TRACEPARENT"]\n';
  const upload: object = { code: script(text), input: { range: [0, 48] } };
  const headers = { traceparent: `00-${traceId}-${client}-01` };
  const job = await running.waitForEnd((await running.node(1).call(api.submitJob, {}, { upload, headers })).id);
  expect(job).toMatchObject({ state: 'succeeded', traceId });

  const { root, attempts, spans } = await readTrace(job);
  expect(root).toMatchObject({ name: 'job job.py', parentSpanId: client });
  expect(Math.abs(lengthMs(root) - (job.wallMs ?? 0))).toBeLessThan(2);
  const parents = attempts.map(({ spanId }) => `"00-${traceId}-${spanId}-01"`);
  expect(parents).toEqual(expect.arrayContaining((await running.node(1).results(job.id)).trimEnd().split('\n')));
  for (const attempt of attempts) {
    expect(attempt.name).toBe(`${attempt.attributes['das.part']?.replace(':', ' ')} on ${attempt.node}`);
    const phases = spans.filter(({ parentSpanId }) => parentSpanId === attempt.spanId);
    if (phases.length > 0) expect(phases.reduce((sum, phase) => sum + lengthMs(phase), 0)).toBe(lengthMs(attempt));
  }
  expect(spans.length).toBeLessThanOrEqual(1 + 5 * attempts.length);
});
