// Inserts rows into Postgres with `pool.submit` and `batchSize`, and with a plain loop over the same batches, and prints the medians.
// `node bench/bulk-insert.mjs [--runs 5] [--rows 200000] [--batch 500]` writes bench/results/bulk-insert.json. It fails if the job has
// less than 80 % of the speed of the loop.
import { median } from './lib/cluster.mjs';
import { withPostgres } from './lib/compare-products.mjs';
import { collectRows, printRow, withClientFolder } from './lib/node-peers.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const shareMin = 0.8;
const options = readOptions({ runs: 5, rows: 200_000, batch: 500 });
const words = ['insert-rows.mjs', ...[options.runs, options.rows, options.batch].map(String)];

const formatRun = ({ loop, submit, job }) => [loop, submit, job].map((seconds) => `${seconds.toFixed(3)} s`);
const describeRun = (run) => (printRow('', formatRun(run)), run);

printRow('', ['loop', 'submit', 'submit and job']);
const runs = await withClientFolder('node-jobs', ['pg@8'], (folder) =>
  withPostgres(folder, (place) => collectRows(words, place, describeRun)),
);
const shareOfLoop = median(runs.map(({ loop, job }) => loop / job));
console.log(`the job has ${Math.round(100 * shareOfLoop)} % of the speed of the loop`);
await writeReport(getResultPath('bulk-insert.json'), { ...options, shareOfLoop, runs });
if (shareOfLoop < shareMin) process.exitCode = 1;
