// Runs the background work of a NestJS application with `pool.submit`, and with BullMQ on Redis and on Postgres, and prints the medians.
// `node bench/node-jobs.mjs [--runs 3] [--cases uploads,tasks] [--products das,bullmq-redis]` installs them in a temporary folder, and Redis
// if it is missing. Without `--cases` and `--products`, it writes bench/results/node-jobs.json. It fails if small jobs are too slow.
import { join } from 'node:path';
import { startPostgres } from '../libs/launcher/embedded-servers/dist/index.js';
import { median } from './lib/cluster.mjs';
import { collectRows, printRow, withClientFolder, withRedis } from './lib/node-peers.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const allCases = ['uploads', 'tasks', 'large', 'call'];
const allProducts = ['das', 'bullmq-redis', 'bullmq-postgres'];
/** The greatest ratio to BullMQ on Redis with which a case passes. */
const ratiosMax = { uploads: 3, tasks: 3 };
const nest = ['@nestjs/core@12', '@nestjs/common@12', 'reflect-metadata@0.2', 'rxjs@7'];
const packages = ['bullmq@6.9.0', 'ioredis@5', 'pg@8', ...nest];

const { runs, ...chosen } = readOptions({ runs: 3, cases: '', products: '' });
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive whole number');
const cases = selectNames('cases', allCases);
const products = selectNames('products', allProducts);

function selectNames(option, all) {
  const names = chosen[option] === '' ? all : chosen[option].split(',');
  if (names.some((name) => !all.includes(name))) throw new Error(`--${option} takes some of ${all.join(',')}`);
  return names;
}

/** A ratio compares two times of the same run, because the speed of a machine changes. */
function describeCase({ name, seconds }) {
  const medians = Object.fromEntries(products.map((product) => [product, median(seconds[product])]));
  const { das, 'bullmq-redis': redis } = seconds;
  const ratio = das && redis && Number(median(das.map((time, run) => time / redis[run])).toFixed(2));
  printRow(name, [...Object.values(medians).map((time) => `${time.toFixed(3)} s`), ratio?.toFixed(2) ?? '']);
  return { name, ratioToBullmqOnRedis: ratio, medians, seconds };
}

/** BullMQ gets a server of its own, with the settings of the cluster's. */
async function withPostgres(place, use) {
  const postgres = await startPostgres({ dir: join(place.cwd, 'bullmq-postgres') }, place.signal);
  return use({ ...place, env: { ...place.env, POSTGRES_URL: postgres.url } }).finally(() => postgres.stop());
}

function compareProducts(place) {
  printRow('', [...products, 'das / Redis']);
  return collectRows(['cases.mjs', String(runs), products.join(','), ...cases], place, describeCase);
}

const rows = await withClientFolder('node-jobs', packages, (folder) =>
  withRedis(folder, (place) => withPostgres(place, compareProducts)),
);
if (chosen.cases === '' && chosen.products === '')
  await writeReport(getResultPath('node-jobs.json'), { runs, packages, rows });
for (const { name } of rows.filter((row) => row.ratioToBullmqOnRedis > ratiosMax[row.name])) {
  console.error(`the case ${name} takes more than ${ratiosMax[name]} times as long as with BullMQ on Redis`);
  process.exitCode = 1;
}
