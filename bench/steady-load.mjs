// Submits one-item jobs to one node with a retention of one minute, at half of its highest rate, and writes bench/results/steady-load.json.
// `node bench/steady-load.mjs [--minutes 30]` prints the latency, the memory and the size of the database for each minute.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { median, withCluster } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { measureMs, readMemoryMiB, runJob, withPools } from './lib/small-jobs.mjs';

const { minutes } = readOptions({ minutes: 30 });
const stepMs = 10;
const probeCallers = 100;
const failed = new AbortController();
const largestTables = `select relname as name, (pg_total_relation_size(relid) / 2 ^ 20)::float8 as size
  from pg_stat_user_tables order by size desc`;

/** Returns the jobs per second of callers that never pause. It counts the second minute, in which the retention has begun to delete. */
async function findHighestRate(pool) {
  const from = performance.now() + 70_000;
  let count = 0;
  const call = async () => {
    while (performance.now() < from + 60_000) {
      await runJob(pool, count);
      if (performance.now() > from) count += 1;
    }
  };
  await Promise.all(Array.from({ length: probeCallers }, call));
  return count / 60;
}

/** Submits the jobs of one minute, and resolves with their latencies when the last one is submitted. */
async function submitForMinute(pool, rate, open) {
  const latencies = [];
  const from = performance.now();
  for (let n = 0; n < 60 * rate; await sleep(stepMs)) {
    failed.signal.throwIfAborted();
    if (open.size > 60 * rate) throw new Error(`the cluster does not keep up: ${open.size} jobs have not ended`);
    for (; n < Math.min(60, (performance.now() - from) / 1_000) * rate; n++) {
      const job = measureMs(() => runJob(pool, n)).then(
        (ms) => latencies.push(ms) && open.delete(job),
        (error) => failed.abort(error),
      );
      open.add(job);
    }
  }
  return latencies.sort((a, b) => a - b);
}

async function measure(cluster, pool, database) {
  const rate = Math.round((await findHighestRate(pool)) / 2);
  console.log(`${rate} jobs per second`);
  const open = new Set();
  const rows = [];
  for (let minute = 1; minute <= minutes; minute++) {
    const latencies = await submitForMinute(pool, rate, open);
    const { rows: tables } = await database.query(largestTables);
    rows.push({
      minute,
      medianMs: median(latencies),
      p99Ms: latencies[Math.floor(0.99 * latencies.length)],
      nodeMiB: readMemoryMiB(cluster.nodes[0].pid),
      clientMiB: readMemoryMiB(process.pid),
      tablesMiB: Math.round(tables.reduce((sum, { size }) => sum + size, 0)),
    });
    const largest = tables.slice(0, 5).map(({ name, size }) => `${name} ${Math.round(size)}`);
    console.log(JSON.stringify(rows.at(-1)), largest.join(', '));
  }
  await Promise.all(open);
  failed.signal.throwIfAborted();
  return { rate, rows };
}

const env = { DAS_INITIAL_CONFIG: 'sandbox=on job-retention=1m' };
const report = await withCluster({ nodes: 1, slots: 2, env }, async (_, cluster) => {
  const database = new pg.Client(cluster.databaseUrl);
  await database.connect();
  const node = { url: cluster.urls[0], token: cluster.token };
  return withPools(node, (open) => measure(cluster, open('steady'), database)).finally(() => database.end());
});
if (minutes >= 30) await writeReport(getResultPath('steady-load.json'), report);
