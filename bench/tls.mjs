// Measures what TLS and the permissions of NATS cost a job. The same jobs run in turn on a private cluster and on one with DAS_TLS=on.
// `node bench/tls.mjs [--seconds 90]` writes the figures to bench/results/tls.json. The goal is a ratio of at most 1.02.
import { median, withCluster } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { seconds } = readOptions({ seconds: 90 });
const size = { nodes: 2, slots: 1 };

/** Each function runs one job. */
const jobs = {
  '400 items of 10 ms': (das) => das.measureItems({ ms: 10, items: 400 }),
  '100,000 empty items': (das) => das.measureItems({ ms: 0, items: 100_000 }),
  '1 empty item': (das) => das.measureItems({ ms: 0, items: 1 }),
};

/** Returns the median wall times (ms). The clusters alternate, so that a change of the machine's load affects both. */
async function compare(run, clusters) {
  const times = [[], []];
  for (const das of clusters) await run(das);
  const end = performance.now() + (seconds * 1000) / Object.keys(jobs).length;
  for (let round = 0; round === 0 || performance.now() < end; round += 1)
    for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) times[at].push((await run(clusters[at])).wallMs);
  const [privateMs, securedMs] = times.map(median);
  return { rounds: times[0].length, privateMs, securedMs, ratio: securedMs / privateMs };
}

const figures = {};
await withCluster({ ...size, env: { DAS_TLS: 'auto' } }, (plain) =>
  withCluster({ ...size, env: { DAS_TLS: 'on' } }, async (secured) => {
    for (const [name, run] of Object.entries(jobs)) figures[name] = await compare(run, [plain, secured]);
  }),
);
console.table(figures);
await writeReport(getResultPath('tls.json'), { ...size, figures });
