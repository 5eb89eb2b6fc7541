import type { JobView } from '@das/contracts';
import { freePort } from '@das/embedded-servers';
import { needs } from '@das/testing/run';
import { clusterForTests, until } from './harness.js';
import { type Jaeger, type JaegerTrace, startJaeger } from './jaeger.mjs';
import { tracesForTests } from './traces.js';

export type JaegerSpan = JaegerTrace['spans'][number];

/** Returns the value of a tag as text, because Zipkin's format has no numbers. */
export function readTag({ tags }: JaegerSpan, name: string): string | undefined {
  const tag = tags.find(({ key }) => key === name);
  return tag && String(tag.value);
}

/** Runs a real Jaeger during the tests of a file, and a cluster of two nodes that sends its traces there. */
export function jaegerClusterForTests() {
  needs('jaeger');
  const { getSettings, readTrace } = tracesForTests();
  let jaeger: Jaeger;
  beforeAll(async () => {
    jaeger = await startJaeger('jaeger-all-in-one', freePort);
  });
  afterAll(() => jaeger?.stop());
  const running = clusterForTests(() => ({
    nodes: 2,
    // This version of Jaeger accepts only Zipkin's format. The receiver gets the same spans by OTLP.
    env: { ...jaeger.env, ...getSettings(), OTEL_TRACES_EXPORTER: 'otlp,zipkin' },
  }));

  /** Returns the spans of an ended job, as soon as Jaeger has all that the cluster has sent. */
  async function readJaegerSpans(job: JobView): Promise<readonly JaegerSpan[]> {
    const expected = (await readTrace(job)).spans.length;
    return until(`Jaeger has ${expected} spans`, async () => {
      const [trace] = await jaeger.query<JaegerTrace>(`traces/${job.traceId}`);
      return trace !== undefined && trace.spans.length >= expected && trace.spans;
    });
  }

  return { running, readTrace, readJaegerSpans, getJaeger: () => jaeger };
}
