// Runs ordinary Python work on `das_node.Executor`, `ProcessPoolExecutor` and joblib's loky, and prints the median times.
// `node bench/python-pools.mjs [--runs 5] [--cases frames,rounds]` first installs the missing Debian packages, which needs root or sudo.
// Without `--cases`, it writes bench/results/python-pools.json.
import { chmodSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { installWithApt } from '../tools/test/install-with-apt.mjs';
import { median, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run, start } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { python, readModuleVersion } from './peers/servers.mjs';

const { runs, cases } = readOptions({ runs: 5, cases: '' });
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive whole number');
const repository = join(import.meta.dirname, '..');
const das = join(repository, 'das');
const modules = ['numpy', 'pandas', 'joblib'];

/** Resolves with the versions of the modules. @throws Error with the names of the packages if they cannot be installed. */
async function installModules() {
  const names = [];
  for (const name of modules) await readModuleVersion(name).catch(() => names.push(`python3-${name}`));
  if (names.length > 0 && !installWithApt(names)) throw new Error(`install the Debian packages ${names.join(', ')}`);
  const versions = {};
  for (const name of modules) versions[name] = (await readModuleVersion(name)).stdout.trim();
  return versions;
}

/** Copies the program and the package to a folder, so that Python writes no bytecode into the clone. Returns their environment. */
function prepareFolder(folder) {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(folder, 0o755);
  const packages = join(folder, 'site-packages');
  cpSync(join(repository, 'sdk/python/src'), packages, { recursive: true });
  cpSync(join(import.meta.dirname, 'python-pools/cases.py'), join(folder, 'cases.py'));
  const PATH = `${repository}:${measuredEnv.PATH}`;
  return { ...measuredEnv, PATH, HOME: folder, DAS_HOME: join(folder, 'home'), PYTHONPATH: packages };
}

const printRow = (name, cells) => console.log(name.padEnd(12) + cells.map((cell) => cell.padStart(12)).join(''));

/** Prints the medians of each case when it ends. Resolves with all times (s). */
async function measure(place) {
  const { child, ended } = start([python, 'cases.py', String(runs), ...cases.split(',').filter(Boolean)], place);
  const rows = [];
  printRow('', ['das', 'standard', 'loky', 'das / loky']);
  for await (const line of createInterface(child.stdout)) {
    const { name, seconds } = JSON.parse(line);
    const medians = { das: median(seconds.das), standard: median(seconds.standard), loky: median(seconds.loky) };
    const ratio = (medians.das / medians.loky).toFixed(2);
    printRow(name, [...Object.values(medians).map((time) => `${time.toFixed(2)} s`), ratio]);
    rows.push({ name, ratioToLoky: Number(ratio), medians, seconds });
  }
  await ended;
  return rows;
}

const versions = await installModules();
const rows = await withFolder(async (cwd, signal) => {
  const place = { cwd, signal, env: prepareFolder(cwd) };
  try {
    await run([das, 'up', '--detach', '--nodes', '1', '--slots', '2'], place);
    return await measure(place);
  } finally {
    await run([das, 'down'], { ...place, signal: new AbortController().signal });
  }
});
if (cases === '') await writeReport(getResultPath('python-pools.json'), { runs, versions, rows });
