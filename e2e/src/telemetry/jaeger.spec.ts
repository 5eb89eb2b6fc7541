// @tier release
import { type JobView, api } from '@das/contracts';
import { freePort } from '@das/supervisor';
import { needs } from '@das/testing/run';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { clusterForTests, script, until } from '../support/harness.js';
import { type Jaeger, type JaegerTrace, startJaeger, sweep } from '../support/jaeger.mjs';
import type { Span } from '../support/otlp-receiver.js';
import { tracesForTests } from '../support/traces.js';

needs('jaeger');

const { getSettings, readLogs, readTrace } = tracesForTests();
let jaeger: Jaeger;
beforeAll(async () => void (jaeger = await startJaeger('jaeger-all-in-one', freePort)));
afterAll(() => jaeger?.stop());
const running = clusterForTests(() => ({
  nodes: 2,
  detectors: 'real',
  // This version of Jaeger accepts only Zipkin's format, which has no links. So the receiver gets the same spans by OTLP.
  env: { ...jaeger.env, ...getSettings(), OTEL_TRACES_EXPORTER: 'otlp,zipkin' },
}));

const isError = ({ status }: Span): boolean => status?.code === 2;

it('a job with a million items has a readable number of spans', async () => {
  const code = script('def map(x):\n    return x\n');
  const { spans } = await readTrace(
    await running.runJob({ code, input: { range: [0, 1_000_000] }, itemsPerPart: 1_000 }),
  );
  expect(spans.length).toBeGreaterThan(100);
  expect(spans.length).toBeLessThan(1_000);
});

describe('a job with a failed item and a killed node', () => {
  let job: JobView;
  beforeAll(async () => {
    using gate = new Gate();
    const code = script(`import os\n${sweep.code.text.replace('time.sleep(0.5)', gate.wait)}`, sweep.code.filename);
    const { id } = await running.node(1).submit({ ...sweep, code, ...gate.options });
    await waitForHeldParts(running.node(1), id, 'node-2');
    await running.cluster.getNode('node-2').kill('SIGKILL');
    gate.open();
    job = await running.waitForEnd(id);
  });

  it('shows each lost attempt and each failed try, linked with the attempt that repeats it', async () => {
    const { root, attempts } = await readTrace(job);
    expect(root.parentSpanId).toBeUndefined();
    const findNext = ({ spanId }: Span) => attempts.find(({ links }) => links?.[0]?.spanId === spanId);
    const lost = attempts.filter((span) => isError(span) && span.attributes['das.attempt.state'] === 'ended');
    expect(lost.length).toBeGreaterThan(0);
    for (const attempt of lost) {
      expect(attempt.node).toBe('node-2');
      expect(findNext(attempt)?.attributes['das.part']).toBe(attempt.attributes['das.part']);
    }
    const failed = attempts.filter(({ events = [] }) => JSON.stringify(events).includes('the model diverges'));
    expect(failed.filter(isError).map(({ attributes }) => attributes['das.part'])).toEqual(['map:3-6', 'map:4-5~1']);
    expect(findNext(failed[0]!)?.name).toMatch(/^map 4-5 on node-\d, try 2$/);
    expect(readLogs()).toContain('"das.node"');
  });

  it('is one trace in Jaeger, without warnings or missing parents', async () => {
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

  it('is linked from the trace of its retry', async () => {
    const retry = await running.node(1).call(api.retryJob, { job: job.id }, { upload: {} });
    const { root, attempts } = await readTrace(await running.waitForEnd(retry.id));
    expect(root.links).toMatchObject([{ traceId: job.traceId, spanId: (await readTrace(job)).root.spanId }]);
    expect(root.traceId).not.toBe(job.traceId);
    expect(attempts.map(({ name }) => name)).toContain('map 4-5 on node-1');
  });
});
