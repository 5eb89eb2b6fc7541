import { api } from '@das/contracts';
import { clusterForTests, script, sleepy, until } from './harness.js';
import { OtlpReceiver, type Span } from './otlp-receiver.js';

let receiver: OtlpReceiver;
beforeAll(async () => void (receiver = await OtlpReceiver.listen()));
const running = clusterForTests(() => ({
  nodes: 2,
  env: {
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_BSP_SCHEDULE_DELAY: '200',
  },
}));
afterAll(() => receiver.close());

const client = '00f067aa0ba902b7';
let traces = 0;

async function submit(submission: object): Promise<{ job: string; traceId: string }> {
  const traceId = `4bf92f3577b34da6a3ce929d0e0e47${(traces += 1).toString().padStart(2, '0')}`;
  const headers = { traceparent: `00-${traceId}-${client}-01` };
  const job = await running.node(1).call(api.submitJob, {}, { upload: submission, headers });
  return { job: job.id, traceId };
}

const ofJobs = (spans: readonly Span[]): Span[] =>
  spans.filter(({ service, name }) => service === 'jobs' || name === 'job.submit');
/**
 * Returns the spans of a trace that `select` selects. Waits until these spans have arrived: the span of the job, the parents of all
 * selected spans, and `workerRuns` spans with the name `worker-run`.
 */
const readTrace = (
  traceId: string,
  select = (spans: readonly Span[]) => spans,
  workerRuns = 0,
): Promise<readonly Span[]> =>
  until('all expected spans have arrived', async () => {
    const spans = select(receiver.spans.filter((span) => span.traceId === traceId));
    const ids = new Set(spans.map(({ spanId }) => spanId));
    const hasParents = spans.every(({ parentSpanId = '' }) => parentSpanId === client || ids.has(parentSpanId));
    const hasWorkerRuns = spans.filter(({ name }) => name === 'worker-run').length >= workerRuns;
    return hasParents && hasWorkerRuns && spans.some(({ name }) => name === 'job') ? spans : undefined;
  });
const only = (spans: readonly Span[], name: string): Span => {
  const [found, ...others] = spans.filter((span) => span.name === name);
  if (found === undefined || others.length > 0) throw new Error(`${others.length + 1} spans with the name ${name}`);
  return found;
};
const lengthMs = ({ startTimeUnixNano, endTimeUnixNano }: Span): number =>
  Number(BigInt(endTimeUnixNano) - BigInt(startTimeUnixNano)) / 1e6;

it('the trace of a job contains the request of the client, each step and attempt, and the work of all services', async () => {
  const text =
    'import os\ndef map(x):\n    return os.environ["TRACEPARENT"]\ndef gather(results):\n    return sorted(set(results))\n';
  const { job, traceId } = await submit({ code: script(text), input: { range: [0, 40] }, itemsPerPart: 5 });
  expect((await running.waitForEnd(job)).state).toBe('succeeded');
  const seen = (await running.node(1).results(job)).trimEnd().split('\n');
  expect(seen.length).toBeGreaterThan(1);
  for (const traceparent of seen) expect(traceparent).toContain(traceId);

  const spans = await readTrace(traceId, undefined, 9);
  expect([...new Set(spans.map(({ service }) => service))]).toEqual(
    expect.arrayContaining(['executor', 'job-splitter', 'results-store', 'jobs']),
  );
  const root = only(spans, 'job');
  expect(root.parentSpanId).toBe(only(spans, 'job.submit').spanId);
  expect(only(spans, 'job.submit').parentSpanId).toBe(client);
  const attempts = spans.filter(
    ({ service, attributes }) => service === 'jobs' && attributes['das.part'] !== undefined,
  );
  expect(attempts.filter(({ name }) => name === 'map').map(({ attributes }) => attributes['das.part'])).toHaveLength(8);
  expect(attempts.filter(({ name }) => name === 'gather')).toHaveLength(1);
  expect(new Set(attempts.map(({ attributes }) => attributes['das.node'])).size).toBe(2);
  for (const attempt of attempts) {
    expect(attempt.parentSpanId).toBe(root.spanId);
    const worker = spans.filter(({ name, parentSpanId }) => name === 'worker-run' && parentSpanId === attempt.spanId);
    expect(worker).toHaveLength(1);
  }

  // The job and its attempts must have the same durations in the trace as in the store.
  const view = await running.node(1).view(job);
  expect(Math.abs(lengthMs(root) - (view.wallMs ?? 0))).toBeLessThan(2);
  for (const { part, attempts: stored } of await running.node(1).parts(job)) {
    const attempt = attempts.find(({ attributes }) => attributes['das.part'] === part);
    const phases = spans.filter(({ parentSpanId, service }) => service === 'jobs' && parentSpanId === attempt?.spanId);
    const runMs = phases.filter(({ name }) => name === 'run').map(lengthMs);
    expect(runMs[0] ?? 0).toBeCloseTo(stored[0]?.phases?.[3] ?? -1, 1);
    const sum = phases.reduce((total, phase) => total + lengthMs(phase), 0);
    expect(Math.abs(sum - lengthMs(attempt!))).toBeLessThan(2);
  }
});

it('a job with a killed node shows the lost attempts, linked with those that repeat them', async () => {
  const { job, traceId } = await submit({ code: script(sleepy(1)), input: { range: [0, 12] }, itemsPerPart: 1 });
  await until('node-2 runs a part', async () => {
    const { nodes } = await running.node(1).call(api.listNodes, {});
    return nodes.find(({ name, running }) => name === 'node-2' && running > 0);
  });
  await running.cluster.getNode('node-2').kill('SIGKILL');
  expect((await running.waitForEnd(job)).state).toBe('succeeded');
  expect(receiver.logs.join()).toContain('"das.node"');
  // The killed node has not sent its last spans, so some spans of the services have no parent. `readTrace` would wait for these parents.
  // `ofJobs` selects only spans that do not depend on them.
  const attempts = (await readTrace(traceId, ofJobs)).filter(({ name }) => name === 'map');
  const lost = attempts.filter(({ status }) => status?.code === 2);
  expect(lost.length).toBeGreaterThan(0);
  for (const attempt of lost) {
    expect(attempt.attributes['das.node']).toBe('node-2');
    const next = attempts.find(({ links = [] }) => links.some(({ spanId }) => spanId === attempt.spanId));
    expect(next?.attributes).toMatchObject({ 'das.part': attempt.attributes['das.part'], 'das.node': 'node-1' });
  }
});

it('a job with a million items has a readable number of spans', async () => {
  const { job, traceId } = await submit({
    code: script('def map(x):\n    return x\n'),
    input: { range: [0, 1_000_000] },
    itemsPerPart: 1_000,
  });
  expect((await running.waitForEnd(job)).state).toBe('succeeded');
  const spans = await readTrace(traceId);
  expect(spans.length).toBeGreaterThan(300);
  expect(spans.length).toBeLessThan(3_000);
});
