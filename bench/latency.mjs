// Shows how much time each step of a trivial job takes: `node bench/latency.mjs [--jobs 200]`. One client submits jobs over REST, one after
// the other. The steps follow each other without gaps, so their means add up to the mean time of a job. The times come from spans, which
// are exact only to 1 ms. So an exact mean needs many jobs.
import { withCluster } from './lib/cluster.mjs';
import { readOptions } from './lib/report.mjs';
import { withConnection } from './lib/rest-latency.mjs';
import { receiveSpans } from './lib/span-receiver.mjs';

const { jobs } = readOptions({ jobs: 200 });
const warmUp = 100;
/** Time to wait after the last job, so that all spans can arrive (ms). */
const spansMs = 2_000;

/** The steps of a job, in order. A step ends when its `span` starts (`edge: 'from'`) or ends (`edge: 'to'`). */
const steps = [
  { step: 'receive and check the submission', span: 'store.create-job', edge: 'from' },
  { step: 'create the job and assign its part (transaction 1)', span: 'store.create-job', edge: 'to' },
  { step: 'send the assignment to the executor', span: 'items-read', edge: 'from' },
  { step: 'take a worker, or wait until one has started', span: 'worker-run', edge: 'from' },
  { step: 'import the script in the worker', span: 'worker.map', edge: 'from' },
  { step: 'run the item, return the result', span: 'worker.map', edge: 'to' },
  { step: 'start the commit', span: 'commit', edge: 'from' },
  { step: 'store the result and end the job (transaction 2)', span: 'commit', edge: 'to' },
];

/** Returns the times at which the steps of a job begin and end (ms since 1970), or undefined if spans are missing. */
function findEdges(spans, { from, to }) {
  const edges = steps.map(({ span, edge }) => spans.find(({ name }) => name === span)?.[edge]);
  return edges.includes(undefined) ? undefined : [from, ...edges, to];
}

const receiver = await receiveSpans();
const env = {
  OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
  OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
  DAS_TRACE_DETAILS: 'true',
  OTEL_BSP_SCHEDULE_DELAY: '500',
};
const requests = [];
try {
  await withCluster({ nodes: 1, slots: 2, env }, (_, cluster) =>
    withConnection(cluster, async (once) => {
      for (let job = 0; job < warmUp; job += 1) await once();
      for (let job = 0; job < jobs; job += 1) {
        const from = performance.timeOrigin + performance.now();
        requests.push({ from, to: from + (await once()) });
      }
      await new Promise((resolve) => setTimeout(resolve, spansMs));
    }),
  );
} finally {
  await receiver.close();
}

// The services create several traces for a job, so the spans are selected by their time. The trace of the job itself is omitted, because
// it measures the same steps less exactly.
const jobTraces = new Set(receiver.spans.filter(({ name }) => name.startsWith('job ')).map(({ traceId }) => traceId));
const details = receiver.spans.filter(({ traceId }) => !jobTraces.has(traceId));
const measured = requests.flatMap((request) => {
  const edges = findEdges(
    details.filter(({ from }) => from >= request.from && from <= request.to),
    request,
  );
  return edges === undefined ? [] : [edges];
});
const mean = (list) => list.reduce((sum, value) => sum + value, 0) / list.length;
for (const [no, { step }] of [...steps, { step: 'report the end, read the result, respond' }].entries())
  console.log(
    `${mean(measured.map((edges) => edges[no + 1] - edges[no]))
      .toFixed(1)
      .padStart(6)} ms  ${step}`,
  );
console.log(
  `${mean(measured.map((edges) => edges.at(-1) - edges[0]))
    .toFixed(1)
    .padStart(6)} ms  in total (${measured.length} of ${jobs} jobs)`,
);
