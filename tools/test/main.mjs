// `npm test`: prepares the clone, runs the static checks and then the tests, and prints a summary. See docs/internals/testing.md.
// Imports no package, because a new clone has none.
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepareBuild } from '../prepare.mjs';
import { readCosts, reportBudgets, updateCosts, writeCosts } from './costs.mjs';
import { checkCoverage } from './coverage.mjs';
import { execute } from './execute.mjs';
import { formatFailure } from './failures.mjs';
import { formatInstallCommands } from './install.mjs';
import { findMissing, table } from './needs.mjs';
import { readOptions } from './options.mjs';
import { runQueue } from './queue.mjs';
import { startTimer, toResult } from './results.mjs';
import { Scratch } from './scratch.mjs';
import { listNeeds, listSuites, matchSuites } from './suites.mjs';
import { listMissingPrograms, summarize } from './summary.mjs';

const staticMsMax = 20 * 60_000;
/** CI calls `npm test` with this variable, and reads the results and the coverage from that file. */
const outcomeFile = process.env.DAS_TEST_OUTCOME;

function exitWith(message) {
  console.error(`error: ${message}`);
  process.exit(2);
}

const stopTimer = startTimer();
const options = readOptions();
const suites = listSuites();
const inTiers = suites.filter(({ tier }) => options.tiers.includes(tier));
const inProject = inTiers.filter(({ project }) => project === (options.project ?? project));
if (inProject.length === 0) exitWith(`"${options.project}" is not the folder of a project with tests`);
const selected = options.files.length > 0 ? matchSuites(inTiers, options.files) : inProject;
const unknown = options.files.find((text) => matchSuites(inTiers, [text]).length === 0);
if (unknown !== undefined) exitWith(`no test file in ${options.tiers.join(', ')} has "${unknown}" in its name`);

const missing = findMissing(listNeeds(selected));
const lacks = missing.flatMap((name) => table[name].ability ?? []);
if (options.isStrict && options.files.length === 0 && lacks.length > 0)
  exitWith(`this tier must run completely, and needs ${lacks.join(', ')}; the plain \`npm test\` runs without that`);
await Promise.all([
  prepareBuild(),
  missing.length > 0 && execute(process.execPath, ['tools/test/install.mjs', ...missing]),
]);
if (findMissing(missing).length > 0) await execute(process.execPath, ['tools/test/download.mjs', ...missing]);

function openScratch() {
  try {
    return new Scratch(options);
  } catch ({ message }) {
    return exitWith(message);
  }
}

const scratch = openScratch();

const toCheckResult = (name, problem) =>
  toResult(name, problem === undefined ? [] : [formatFailure(name, `${problem}; see the output above`)]);

async function checkSources() {
  // The targets of the root cover all projects. One call for each project would cost twice as much.
  const nx = ['node_modules/.bin/nx', 'run-many', '--output-style=static', '--projects=das-node'];
  const stop = startTimer();
  const problem = await scratch.runQuietly([process.execPath, ...nx, '-t', ...options.checks], {
    timeout: staticMsMax,
  });
  console.log(`${problem === undefined ? 'ok' : 'FAILED'} ${options.checks.join(', ')} (${Math.round(stop())} s)`);
  return toCheckResult('the static checks', problem);
}

const runTests = (list) =>
  runQueue(list, {
    scratch,
    args: options.title === undefined ? [] : ['-t', options.title],
    env: options.isCi || outcomeFile ? { DAS_TEST_COVERAGE: '1' } : {},
  });

/** Runs the command of the README as an ordinary user. */
async function runAsReader() {
  const home = mkdtempSync(join(scratch.folder, 'home-'));
  const file = join(home, 'outcome.json');
  const variables = ['DAS_TEST_SEED', 'DAS_TEST_RUN', 'TMPDIR'].map((name) => `${name}=${scratch.env[name]}`);
  const user = ['unshare', '--mount', 'sh', 'tools/test/ordinary-user.sh', home];
  const problem = await scratch.run([...user, 'env', ...variables, `DAS_TEST_OUTCOME=${file}`, 'npm', 'test']);
  const { results = [], branches = [] } = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
  const litter = existsSync(join(home, '.local/state/das')) ? 'a test has written to ~/.local/state/das' : undefined;
  return { results: [...results, toCheckResult('npm test', problem ?? litter)], branches };
}

/** Runs `npm test`, and then the tier ci. A file in which the ordinary user has skipped a test runs again. */
async function runCi() {
  const first = await runAsReader();
  const kept = first.results.filter(({ failures, skips }) => failures.length > 0 || skips.length === 0);
  const second = await runTests(selected.filter(({ name }) => !kept.some((result) => result.name === name)));
  return { results: [...kept, ...second.results, checkCoverage([...first.branches, ...second.branches])] };
}

const checks = options.checks.length > 0 ? [await checkSources()] : [];
const isClean = checks.every(({ failures }) => failures.length === 0);
const outcome = isClean ? await (options.isCi ? runCi() : runTests(selected)) : { results: [] };
const results = [...checks, ...outcome.results, toResult('leftovers', await scratch.close())];
if (outcomeFile) writeFileSync(outcomeFile, JSON.stringify({ ...outcome, results }));
if (options.shouldRecord) writeCosts(updateCosts(suites, readCosts(), results));
if (selected.length === inTiers.length) for (const line of reportBudgets(selected, readCosts())) console.log(line);
const stalls = scratch.stalls ? `, ${scratch.stalls.count} stalls` : '';
const { text, isPassed } = summarize(results, {
  selected: isClean ? selected : [],
  others: suites.filter((suite) => !inTiers.includes(suite)),
  isStrict: options.isStrict,
  commands: formatInstallCommands(listMissingPrograms(results)),
  footer: `── ${Math.round(stopTimer())} s, DAS_TEST_SEED=${scratch.env.DAS_TEST_SEED}${stalls}`,
});
console.log(text);
process.exitCode = isPassed ? 0 : 1;
