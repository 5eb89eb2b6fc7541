// Runs what a Node.js application asks of a pool on `das.pool`, BullMQ and Piscina, and prints the median times.
// `node bench/node-pools.mjs [--runs 5] [--cases serial,users]` installs them in a temporary folder, and Redis if it is missing.
// Without `--cases`, it writes bench/results/node-pools.json. `--endurance` instead follows the memory and the database during many calls.
import { median } from './lib/cluster.mjs';
import { collectRows, printRow, withClientFolder, withRedis } from './lib/node-peers.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { runs, cases, endurance } = readOptions({ runs: 5, cases: '', endurance: false });
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive whole number');
const packages = ['bullmq@6.9.0', 'ioredis@5', 'piscina@5.4.0'];

function describeCase({ name, seconds }) {
  const medians = { das: median(seconds.das), bullmq: median(seconds.bullmq), piscina: median(seconds.piscina) };
  const ratio = (medians.das / medians.bullmq).toFixed(2);
  printRow(name, [...Object.values(medians).map((time) => `${time.toFixed(3)} s`), ratio]);
  return { name, ratioToBullmq: Number(ratio), medians, seconds };
}

async function compareProducts(place) {
  printRow('', ['das', 'BullMQ', 'Piscina', 'das / BullMQ']);
  const words = ['cases.mjs', String(runs), ...cases.split(',').filter(Boolean)];
  const rows = await collectRows(words, place, describeCase);
  if (cases === '') await writeReport(getResultPath('node-pools.json'), { runs, packages, rows });
}

async function followEndurance(place) {
  const print = (sample) => (console.log(JSON.stringify(sample)), sample);
  const samples = await collectRows(['--expose-gc', 'endurance.mjs'], place, print);
  await writeReport(getResultPath('node-pools-endurance.json'), { samples });
}

if (endurance) await withClientFolder('node-pools', [], followEndurance);
else await withClientFolder('node-pools', packages, (place) => withRedis(place, compareProducts));
