import type { JobView } from '@das/contracts';
import { until } from './harness.js';
import { OtlpReceiver } from './otlp-receiver.js';

/** Receives the traces of a cluster during the tests of a file. Call it before `clusterForTests`. */
export function tracesForTests() {
  let receiver: OtlpReceiver;
  beforeAll(async () => {
    receiver = await OtlpReceiver.listen();
  });
  afterAll(() => receiver.close());
  return {
    /** Returns the settings with which nodes send their spans to the receiver. */
    getSettings: () => ({
      OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
      OTEL_BSP_SCHEDULE_DELAY: '200',
    }),
    readLogs: () => receiver.logs.join(),
    /** Returns the span of an ended job, its attempts and all spans of its trace. The span of the job is sent last. */
    readTrace: ({ traceId }: JobView) =>
      until('the span of the job has arrived', async () => {
        const spans = receiver.spans.filter((span) => span.traceId === traceId);
        const root = spans.find(({ name }) => name.startsWith('job '));
        return root && { root, spans, attempts: spans.filter(({ parentSpanId }) => parentSpanId === root.spanId) };
      }),
  };
}
