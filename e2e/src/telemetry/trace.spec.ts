// @tier release
import { type JobView, api } from '@das/contracts';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { clusterForTests, script } from '../support/harness.js';
import { sweep } from '../support/jaeger.mjs';
import type { Span } from '../support/otlp-receiver.js';
import { tracesForTests } from '../support/traces.js';

const { getSettings, readLogs, readTrace } = tracesForTests();
const running = clusterForTests(() => ({
  nodes: 2,
  detectors: 'real',
  env: { ...getSettings(), OTEL_TRACES_EXPORTER: 'otlp' },
}));

const isError = ({ status }: Span): boolean => status?.code === 2;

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
    expect(findNext(failed[0]!)?.name).toMatch(/^map item 5 on node-\d, try 2$/);
    expect(readLogs()).toContain('"das.node"');
  });

  it('is linked from the trace of its retry', async () => {
    const retry = await running.node(1).call(api.retryJob, { job: job.id }, { upload: {} });
    const { root, attempts } = await readTrace(await running.waitForEnd(retry.id));
    expect(root.links).toMatchObject([{ traceId: job.traceId, spanId: (await readTrace(job)).root.spanId }]);
    expect(root.traceId).not.toBe(job.traceId);
    expect(attempts.map(({ name }) => name)).toContain('map item 5 on node-1');
  });
});
