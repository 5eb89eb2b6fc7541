// Runs the cases of a program in bench/node-jobs for several products, prints the medians, and checks our ratios to BullMQ on Redis.
import { join } from 'node:path';
import { startPostgres } from '../../libs/launcher/embedded-servers/dist/index.js';
import { median } from './cluster.mjs';
import { collectRows, printRow, withClientFolder, withRedis } from './node-peers.mjs';
import { getResultPath, readOptions, writeReport } from './report.mjs';

/**
 * Reads `--runs`, `--cases` and `--products`. Without the last two, it writes the report. `ratiosMax` has the greatest ratio with which a
 * case passes.
 */
export async function compareProducts({ name, program, cases: allCases, products: allProducts, packages, ratiosMax }) {
  const { runs, ...chosen } = readOptions({ runs: 3, cases: '', products: '' });
  if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive whole number');
  const cases = selectNames('cases', chosen.cases, allCases);
  const products = selectNames('products', chosen.products, allProducts);
  const compare = (place) => {
    printRow('', [...products, 'das / Redis']);
    return collectRows([program, String(runs), products.join(','), ...cases], place, describeCase);
  };
  const rows = await withClientFolder('node-jobs', packages, (folder) =>
    withRedis(folder, (place) => withPostgres(place, compare)),
  );
  if (chosen.cases === '' && chosen.products === '')
    await writeReport(getResultPath(`${name}.json`), { runs, packages, rows });
  for (const row of rows.filter((one) => one.ratioToBullmqOnRedis > ratiosMax[one.name])) {
    console.error(`the case ${row.name} takes more than ${ratiosMax[row.name]} times as long as with BullMQ on Redis`);
    process.exitCode = 1;
  }
}

function selectNames(option, chosen, all) {
  const names = chosen === '' ? all : chosen.split(',');
  if (names.some((name) => !all.includes(name))) throw new Error(`--${option} takes some of ${all.join(',')}`);
  return names;
}

/** A ratio compares two times of the same run, because the speed of a machine changes. */
function describeCase({ name, seconds }) {
  const medians = Object.fromEntries(Object.entries(seconds).map(([product, times]) => [product, median(times)]));
  const { das, 'bullmq-redis': redis } = seconds;
  const ratio = das && redis && Number(median(das.map((time, run) => time / redis[run])).toFixed(2));
  printRow(name, [...Object.values(medians).map((time) => `${time.toFixed(3)} s`), ratio?.toFixed(2) ?? '']);
  return { name, ratioToBullmqOnRedis: ratio, medians, seconds };
}

/** The peers get a server of their own, with the settings of the cluster's. */
export async function withPostgres(place, use) {
  const postgres = await startPostgres({ dir: join(place.cwd, 'peers-postgres') }, place.signal);
  return use({ ...place, env: { ...place.env, POSTGRES_URL: postgres.url } }).finally(() => postgres.stop());
}
