// `npm test`: prepares the clone, runs the static checks and then all tests in one queue, and prints a summary. See CONTRIBUTING.md.
// Imports no package, because a new clone has none.
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { prepareBuild } from '../prepare.mjs';
import { readCosts, startMeter, writeCosts } from './costs.mjs';
import { execute } from './execute.mjs';
import { formatFailure } from './failures.mjs';
import { formatInstallCommands } from './install.mjs';
import { findMissing, root } from './needs.mjs';
import { readOptions } from './options.mjs';
import { pack, planRun, updateCosts } from './plan.mjs';
import { readResults } from './results.mjs';
import { Scratch } from './scratch.mjs';
import { listNeeds, listSuites, matchSuites } from './suites.mjs';
import { listMissingPrograms, summarize } from './summary.mjs';

/** Each task writes its results and its coverage to a subfolder. */
const reports = join(root, 'coverage');
const staticMsMax = 20 * 60_000;
const branchesPercentMin = 95;

const options = readOptions(process.argv.slice(2));
const suites = listSuites();
const hasFiles = options.files.length > 0;
const plan = hasFiles
  ? { selected: matchSuites(suites, options.files), others: [] }
  : planRun(suites, readCosts(), options);
const unknown = options.files.find((text) => matchSuites(suites, [text]).length === 0);
if (unknown !== undefined) {
  console.error(`error: no test file has "${unknown}" in its name`);
  process.exit(2);
}
const missing = findMissing(listNeeds(plan.selected));
await Promise.all([
  prepareBuild(),
  missing.length > 0 && execute(process.execPath, ['tools/test/install.mjs', ...missing]),
]);
if (findMissing(missing).length > 0) await execute(process.execPath, ['tools/test/download.mjs', ...missing]);

const scratch = new Scratch();
const env = { ...scratch.env, ...options.counts };
const stopMeter = startMeter();
/** After Ctrl-C, the checks that are running never end, so that no other check starts. */
let isInterrupted = false;

async function runCheck(name, args, more) {
  const { problem } = await execute(process.execPath, args, { env, ...more });
  if (isInterrupted) await new Promise(() => undefined);
  return problem === undefined ? [] : [formatFailure(name, `${problem}; see the output above`)];
}

const toNxArgs = (targets, style) => ['node_modules/.bin/nx', 'run-many', `--output-style=${style}`, '-t', ...targets];
const toResult = (name, failures) => ({
  name,
  passed: failures.length > 0 ? 0 : 1,
  failures,
  skips: [],
  cpu: 0,
  wall: 0,
});
const listReports = (name) =>
  (existsSync(reports) ? readdirSync(reports) : []).map((task) => join(reports, task, name)).filter(existsSync);

async function checkSources() {
  const stop = startMeter();
  const targets = ['format', 'lint', 'typecheck', ...(options.tier === 'fast' ? [] : ['audit'])];
  // The targets of the root cover all projects. One call for each project would cost twice as much.
  const args = [...toNxArgs(targets, 'static'), '--projects=das-node'];
  const failures = await runCheck('the static checks', args, { timeout: staticMsMax });
  return { ...toResult('static checks', failures), ...stop() };
}

function runQueue() {
  const endToEnd = plan.selected.filter(({ project }) => project === 'e2e');
  const [first, second] = pack(endToEnd, 2, readCosts()).map((shard) => shard.map(({ name }) => name).join(' '));
  const tier = options.tier === 'fast' ? 'fast' : 'always';
  const more = { DAS_TEST_TIER: tier, DAS_TEST_SHARD_1: first, DAS_TEST_SHARD_2: second };
  return runCheck('the tests', toNxArgs(['test', 'test-first'], 'stream'), { env: { ...env, ...more } });
}

async function runTests() {
  rmSync(reports, { recursive: true, force: true });
  const title = options.title === undefined ? [] : ['-t', options.title];
  const failures = await (hasFiles
    ? runCheck('the tests', ['tools/test/task.mjs', ...plan.selected.map(({ name }) => name), ...title])
    : runQueue());
  const results = listReports('results.jsonl').flatMap(readResults);
  const isExplained = failures.length === 0 || results.some((result) => result.failures.length > 0);
  return isExplained ? results : [...results, toResult('static checks', failures)];
}

/** The cores are pure functions, so nearly all their branches are easy to test. */
function checkCoverage() {
  const branches = listReports('coverage-summary.json').map(
    (file) => JSON.parse(readFileSync(file, 'utf8')).total.branches,
  );
  const add = (key) => branches.reduce((sum, counts) => sum + counts[key], 0);
  const percent = (100 * add('covered')) / add('total');
  const text = `The tests cover ${percent.toFixed(1)} % of the branches in src/core folders. The minimum is ${branchesPercentMin} %.`;
  console.log(text);
  return toResult(
    'unit tests',
    percent >= branchesPercentMin ? [] : [formatFailure('the coverage of the cores', text)],
  );
}

function formatFooter() {
  const { cpu, wall } = stopMeter();
  const slice = plan.slice === undefined ? '' : `, slice ${plan.slice} of ${plan.slices}`;
  return `── ${Math.round(wall)} s, ${Math.round(cpu)} CPU s, DAS_TEST_SEED=${env.DAS_TEST_SEED}${slice}`;
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => {
    if (!isInterrupted) void scratch.close(signal === 'SIGINT' ? undefined : 0).then(() => process.exit(130));
    isInterrupted = true;
  });

const results = hasFiles ? [] : [await checkSources()];
const isClean = results.every(({ failures }) => failures.length === 0);
if (isClean) results.push(...(await runTests()));
if (isClean && options.isStrict && !hasFiles) results.push(checkCoverage());
results.push(toResult('unit tests', await scratch.close()));
if (options.shouldRecord) writeCosts(updateCosts(suites, readCosts(), results, options.tier === 'slice'));
const commands = formatInstallCommands(listMissingPrograms(results));
const ran = isClean
  ? plan
  : { selected: [], others: suites.map(({ name }) => ({ name, reason: 'a static check failed' })) };
const { text, isPassed } = summarize(results, { ...options, ...ran, commands, footer: formatFooter() });
console.log(text);
process.exitCode = isPassed ? 0 : 1;
