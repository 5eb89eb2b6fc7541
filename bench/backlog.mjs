// Times small jobs, lists and a change of leader on three nodes that have many waiting or delayed jobs, and writes bench/results/backlog.json.
// `node bench/backlog.mjs [--jobs 100000] [--cases few,waiting,delayed]`. The case `few` has 1,000 waiting jobs, and also times tenants.
import { api } from '../libs/foundation/contracts/dist/index.js';
import { createClient, median, withCluster } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { callAll, measureMs, readMemoryMiB, runJob, withPools } from './lib/small-jobs.mjs';

const allCases = 'few,waiting,delayed';
const { jobs, cases } = readOptions({ jobs: 100_000, cases: allCases });
/** The waiting jobs have a quota that admits none, so the slots stay free for the jobs that are timed. */
const waits = { quotas: [{ key: 'closed', rate: '1/h' }] };
const backlogs = {
  few: { count: 1_000, options: waits },
  waiting: { count: jobs, options: waits },
  delayed: { count: jobs, options: { delayMs: 86_400_000 } },
};
const callerJobs = 2_000;

/** @param {number} runs @param {() => Promise<unknown>} act */
async function measureMedianMs(runs, act) {
  const times = [];
  for (let run = 0; run < runs; run++) times.push(await measureMs(act));
  return median(times);
}

/** Returns the jobs per second of 50 callers for each kind of options. The kinds take turns. */
async function countRates(pool, kinds) {
  const rates = Object.keys(kinds).map((name) => ({ name, runs: /** @type {number[]} */ ([]) }));
  for (let run = 0; run < 5; run++)
    for (const { name, runs } of rates)
      runs.push(await measureMs(() => callAll(50, callerJobs, (n) => runJob(pool, n, kinds[name](n)))));
  return Object.fromEntries(rates.map(({ name, runs }) => [name, Math.round((1_000 * callerJobs) / median(runs))]));
}

const ofTenant = (n) => ({ tenant: `tenant-${n % 1_000}` });
const tenantKinds = {
  'jobs/s, 1,000 tenants': ofTenant,
  'jobs/s, 1,000 tenants with a limit': (n) => ({ ...ofTenant(n), perTenant: { concurrency: 5 } }),
};

async function measure(name, cluster, rest, open) {
  const { count, options } = backlogs[name];
  const backlog = open('backlog');
  const pool = open('timed');
  const { leader, term } = await rest.call(api.getLeader, {});
  await callAll(200, count, (n) => backlog.submit('work', [{ n, ms: 0 }], options));
  await callAll(50, 2 * callerJobs, (n) => runJob(pool, n));
  const figures = {
    'a submission (ms)': await measureMedianMs(21, () => backlog.submit('work', [{ n: 0, ms: 0 }], options)),
    'a job through the leader (ms)': await measureMedianMs(21, () => runJob(pool, 0, { delayMs: 0 })),
    'the list (ms)': await measureMedianMs(5, () => rest.call(api.listJobs, {})),
    'the list of succeeded jobs (ms)': await measureMedianMs(5, () => rest.call(api.listJobs, { state: 'succeeded' })),
    'the totals of the dashboard (ms)': await measureMedianMs(5, () => rest.call(api.summarizeJobs, {})),
    'the metrics (ms)': await measureMs(async () => (await rest.open(api.getMetrics, {})).text()),
    ...(await countRates(pool, { 'jobs/s': () => ({}), ...(name === 'few' && tenantKinds) })),
    'memory of the leader (MiB)': readMemoryMiB(cluster.getNode(leader).pid),
    'lost terms': (await rest.call(api.getLeader, {})).term - term,
  };
  await cluster.getNode(leader).kill('SIGKILL');
  return {
    ...figures,
    'a job after the leader is killed (ms)': await measureMs(() => runJob(pool, 0, { delayMs: 0 })),
  };
}

const results = {};
for (const name of cases.split(','))
  results[name] = await withCluster({ nodes: 3, slots: 1 }, async (first, cluster) => {
    await first.measureJob({ code: { text: 'def main(params): pass' } });
    const { leader } = await first.call(api.getLeader, {});
    const url = cluster.urls[cluster.nodes.findIndex((node) => node.name !== leader)];
    const rest = createClient({ token: cluster.token, urls: [url] }, undefined);
    return withPools({ url, token: cluster.token }, (open) => measure(name, cluster, rest, open));
  });

const ofCases = Object.entries(results);
const rows = Object.keys(ofCases[0][1]).map((row) => [
  row,
  Object.fromEntries(ofCases.map(([name, all]) => [name, all[row]])),
]);
console.table(Object.fromEntries(rows));
if (cases === allCases) await writeReport(getResultPath('backlog.json'), { jobs, results });
