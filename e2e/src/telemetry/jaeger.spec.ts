// @tier ci
import { api, describePart } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDasWith } from '../support/command-line.js';
import { script, until, writeFiles } from '../support/harness.js';
import { jaegerClusterForTests } from '../support/jaeger-cluster.js';
import { type JaegerTrace, sweep } from '../support/jaeger.mjs';
import type { Span } from '../support/otlp-receiver.js';

const { running, readTrace, getJaeger } = jaegerClusterForTests();

it('a job with a failed item is one trace in Jaeger, without warnings or missing parents', async () => {
  const jaeger = getJaeger();
  const code = script(sweep.code.text.replace('time.sleep(0.5)', 'pass'), sweep.code.filename);
  const job = await running.runJob({ ...sweep, code, speculativeAttempts: false });
  const sent = (await readTrace(job)).spans.length;
  const search = `traces?service=job-splitter&tags=${encodeURIComponent(JSON.stringify({ 'das.job': job.id }))}`;
  const traces = await until('Jaeger has all spans', async () => {
    const found = await jaeger.query<JaegerTrace>(search);
    return (found[0]?.spans.length ?? 0) >= sent && found;
  });
  expect(traces.map(({ traceID }) => traceID.padStart(32, '0'))).toEqual([job.traceId]);
  expect(job.traceUrl).toBe(`${jaeger.url}/trace/${job.traceId}`);
  const [{ spans, warnings }] = traces as [JaegerTrace];
  expect([warnings, ...spans.map((span) => span.warnings)].flatMap((list) => list ?? [])).toEqual([]);
  const ids = new Set(spans.map(({ spanID }) => spanID));
  const roots = spans.filter(({ references }) => !ids.has(references[0]?.spanID ?? ''));
  expect(roots).toMatchObject([{ operationName: 'job sweep.py', references: [] }]);
  for (const { operationName, tags } of spans.filter((span) => span.operationName.startsWith('map ')))
    expect(tags).toContainEqual(
      expect.objectContaining({ key: 'das.node', value: /node-\d/.exec(operationName)?.[0] }),
    );
  const failed = spans.filter(({ logs, tags }) => logs.length > 0 && tags.some(({ key }) => key === 'error'));
  expect(failed).toHaveLength(2);
  const calls = await jaeger.query<{ parent: string; child: string }>(`dependencies?endTs=${Date.now()}`);
  expect(calls.map(({ parent, child }) => `${parent} > ${child}`).sort()).toEqual([
    'executor > results-store',
    'job-splitter > executor',
  ]);
});

const lengthMs = ({ startTimeUnixNano, endTimeUnixNano }: Span): number =>
  Number(BigInt(endTimeUnixNano) - BigInt(startTimeUnixNano)) / 1e6;

it('the trace of a job continues the trace of the client, and contains the parents of the spans of scripts', async () => {
  const traceId = '4bf92f3577b34da6a3ce929d0e0e4701';
  const client = '00f067aa0ba902b7';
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
    expect(attempt.name).toBe(`map ${describePart(attempt.attributes['das.part']!)} on ${attempt.node}`);
    const phases = spans.filter(({ parentSpanId }) => parentSpanId === attempt.spanId);
    if (phases.length > 0) expect(phases.reduce((sum, phase) => sum + lengthMs(phase), 0)).toBe(lengthMs(attempt));
  }
  expect(spans.length).toBeLessThanOrEqual(1 + 5 * attempts.length);
});

it.each([
  ['a workspace job', '4bf92f3577b34da6a3ce929d0e0e4702', []],
  ['a sandbox job', '4bf92f3577b34da6a3ce929d0e0e4703', ['--sandbox']],
])('das run continues the trace in its TRACEPARENT with %s', async (_, traceId, options) => {
  const folder = createTestFolder();
  await writeFiles(folder, { 'job.py': 'def map(x):\n    return x\n' });
  const env = { TRACEPARENT: `00-${traceId}-00f067aa0ba902b7-01` };
  const ended = await runDasWith(running, folder, ['run', 'job.py', '--range', '0:1', ...options], { env });
  const { root } = await readTrace(await running.waitForEnd(readJobId(ended)));
  expect(root).toMatchObject({ traceId, parentSpanId: '00f067aa0ba902b7' });
});
