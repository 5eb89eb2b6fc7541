import { type JobView, api } from '@das/contracts';
import { findProgram } from '@das/platform/basics';
import { freePort } from '@das/supervisor';
import { clusterForTests, script, until } from './harness.js';
import { type Jaeger, type JaegerTrace, startJaeger, sweep } from './jaeger.mjs';
import { OtlpReceiver, type Span } from './otlp-receiver.js';

const program = findProgram('jaeger-all-in-one');
const hasJaeger = program !== undefined || process.env['DAS_REQUIRE_INTEROP'] === '1';

let receiver: OtlpReceiver;
let jaeger: Jaeger | undefined;
beforeAll(async () => {
  receiver = await OtlpReceiver.listen();
  if (hasJaeger) jaeger = await startJaeger(program ?? 'jaeger-all-in-one', freePort);
});
const running = clusterForTests(() => ({
  nodes: 2,
  env: {
    ...jaeger?.env,
    // This version of Jaeger accepts only Zipkin's format, which has no links. So the receiver gets the same spans by OTLP.
    OTEL_TRACES_EXPORTER: hasJaeger ? 'otlp,zipkin' : 'otlp',
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_BSP_SCHEDULE_DELAY: '200',
  },
}));
afterAll(() => Promise.all([receiver.close(), jaeger?.stop()]));

/** Returns the span of an ended job, its attempts and all spans of its trace. The span of the job is sent last. */
const readTrace = ({ traceId }: JobView) =>
  until('the span of the job has arrived', async () => {
    const spans = receiver.spans.filter((span) => span.traceId === traceId);
    const root = spans.find(({ name }) => name.startsWith('job '));
    return root && { root, spans, attempts: spans.filter(({ parentSpanId }) => parentSpanId === root.spanId) };
  });
const lengthMs = ({ startTimeUnixNano, endTimeUnixNano }: Span): number =>
  Number(BigInt(endTimeUnixNano) - BigInt(startTimeUnixNano)) / 1e6;
const isError = ({ status }: Span): boolean => status?.code === 2;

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
    const { id } = await running.node(1).submit(sweep);
    await until('node-2 runs a part', async () => (await running.node(1).liveParts(id, 'node-2')).length > 0);
    await running.cluster.getNode('node-2').kill('SIGKILL');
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
    expect(receiver.logs.join()).toContain('"das.node"');
  });

  (hasJaeger ? it : it.skip)('is one trace in Jaeger, without warnings or missing parents', async () => {
    const sent = (await readTrace(job)).spans.length;
    const search = `traces?service=job-splitter&tags=${encodeURIComponent(JSON.stringify({ 'das.job': job.id }))}`;
    const traces = await until('Jaeger has all spans', async () => {
      const found = await jaeger!.query<JaegerTrace>(search);
      return (found[0]?.spans.length ?? 0) >= sent && found;
    });
    expect(traces.map(({ traceID }) => traceID.padStart(32, '0'))).toEqual([job.traceId]);
    expect(job.traceUrl).toBe(`${jaeger!.url}/trace/${job.traceId}`);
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
    const calls = await jaeger!.query<{ parent: string; child: string }>(`dependencies?endTs=${Date.now()}`);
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
