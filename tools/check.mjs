// `npm test`: runs all checks, one after the other. The last line is `N passed, N failed, N skipped`.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listFailures, formatFailures } from './failures.mjs';
import { findLeftovers } from './leftovers.mjs';
import { prepare } from './prepare.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
/** The folder for results. Each project writes its Jest report and its coverage to a subfolder. */
const reports = join(root, 'coverage');
const getBinPath = (name) => join(root, 'node_modules', '.bin', name);
/**
 * The test tier. `npm test` runs the fast tests. `--ci` adds the slow tests, with one case of each kind of fault. `--full` adds all
 * faults and more random cases, and `--nightly` runs random cases for hours.
 */
const tier = ['nightly', 'full', 'ci'].find((name) => process.argv.includes(`--${name}`)) ?? 'test';
await prepare({ interop: tier !== 'test' });
const run = randomUUID();
const scratch = mkdtempSync(join(tmpdir(), 'das-'));
/**
 * Folder for all temporary files of the tests. If files remain there, a test has not cleaned up. Workers run as other users, so all users
 * can access the folder.
 */
const temp = join(scratch, 't');
mkdirSync(temp);
chmodSync(scratch, 0o711);
chmodSync(temp, 0o1777);
/**
 * Variables with the prefix DAS_ that are passed to the tests. All other variables with this prefix are removed, so that the settings of a
 * local cluster do not affect the tests.
 */
const passed = new Set([
  'DAS_PG_BIN',
  'DAS_SERVER_BIN',
  'DAS_REQUIRE_INTEROP',
  'DAS_TEST_PYTHON_OLDEST',
  'DAS_TEST_PYTHON_NEWEST',
]);
const outside = Object.entries(process.env).filter(([name]) => !name.startsWith('DAS_') || passed.has(name));
const env = {
  ...Object.fromEntries(outside),
  DAS_TEST_RUN: run,
  TMPDIR: temp,
  DAS_TEST_TIER: tier,
  // The tests start the same program as `das up`.
  DAS_NODE_PROGRAM: join(root, 'dist/node.js'),
  NX_DAEMON: 'false',
  CI: '1',
  FORCE_COLOR: process.stdout.isTTY ? '1' : '0',
};
const began = Date.now();
const total = { passed: 0, failed: 0, skipped: 0 };
/** All failures. They are printed again at the end. */
const failures = [];
const children = new Set();
/** True after Ctrl-C. Then the checks that are running never end, so that no other check starts. */
let isInterrupted = false;

/** Runs a program. With `show`, prints its output immediately. Otherwise, returns the output. */
function execute(file, args, { show = false, more = {} } = {}) {
  return new Promise((resolve) => {
    const stdio = ['ignore', show ? 'inherit' : 'pipe', show ? 'inherit' : 'pipe'];
    const child = spawn(file, args, { cwd: root, env: { ...env, ...more }, stdio });
    children.add(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text) => (output += text));
    const onEnd = (code, reason = '') => {
      children.delete(child);
      if (!isInterrupted) resolve({ ok: code === 0, output: output + reason });
    };
    child.once('error', (error) => onEnd(1, `${error.message}\n`));
    child.once('close', (code) => onEnd(code));
  });
}

/**
 * Runs one phase of the checks. `work` resolves with the numbers of passed, failed and skipped tests. After a failure, the result also contains the
 * output to print.
 */
async function runPhase(name, work) {
  const start = Date.now();
  console.log(`── ${name}`);
  const { passed, failed, skipped = 0, output = '' } = await work();
  total.passed += passed;
  total.failed += failed;
  total.skipped += skipped;
  if (failed > 0 && output.trim() !== '') console.log(output.trimEnd());
  const seconds = ((Date.now() - start) / 1000).toFixed(1);
  console.log(
    `   ${failed === 0 ? 'ok' : 'FAILED'}  ${name}: ${formatCounts({ passed, failed, skipped })}, ${seconds} s`,
  );
}

const formatCounts = ({ passed, failed, skipped }) => `${passed} passed, ${failed} failed, ${skipped} skipped`;

/** The checks that start no tests. Each of them uses one core. */
async function checkSources() {
  const runNx = (target) => runCheck(getBinPath('nx'), ['run', `das-node:${target}`, '--output-style=static']);
  const lint = runPhase('lint (eslint, ruff, knip)', () => runNx('lint'));
  await runPhase('format (prettier)', () => runCheck(getBinPath('prettier'), ['--check', '--log-level=warn', '.']));
  await runPhase('types (tsc, pyright)', () => runNx('typecheck'));
  await runPhase('generated documents', () => runCheck(process.execPath, ['tools/generate-docs.mjs', '--check']));
  await lint;
  // The build writes temporary files, which the linters must not find.
  if (tier !== 'test')
    await runPhase('documentation site', () => runCheck(process.execPath, ['docs/.vitepress/run.mjs']));
}

async function runCheck(file, args) {
  const { ok, output } = await execute(file, args);
  return { passed: ok ? 1 : 0, failed: ok ? 0 : 1, output };
}

/**
 * Adds up the numbers in the Jest reports of these projects. `ok`: whether all tasks of Nx succeeded. If not, the result contains at least
 * one failure, even if a project has written no report.
 */
function readReports(names, ok) {
  const sum = { passed: 0, failed: 0, skipped: 0 };
  for (const file of names.map((name) => join(reports, name, 'report.json')).filter((name) => existsSync(name))) {
    const report = JSON.parse(readFileSync(file, 'utf8'));
    failures.push(...listFailures(report));
    sum.passed += report.numPassedTests;
    sum.failed += report.numFailedTests + report.numRuntimeErrorTestSuites;
    sum.skipped += report.numPendingTests;
  }
  return { ...sum, failed: ok ? sum.failed : Math.max(sum.failed, 1) };
}

async function runUnitTests() {
  rmSync(reports, { recursive: true, force: true });
  const more = tier === 'nightly' ? { FUZZ_PACKETS: '10000000' } : {};
  const { ok } = await execute(getBinPath('nx'), ['run-many', '-t', 'test', '--output-style=static'], {
    show: true,
    more,
  });
  return readReports(readdirSync(reports), ok);
}

/** Checks that the branch coverage of the cores is at least 95 %. They are pure functions, so they are easy to test. */
async function checkCoverage() {
  const summaries = readdirSync(reports).map((name) => join(reports, name, 'coverage-summary.json'));
  const branches = summaries
    .filter((file) => existsSync(file))
    .map((file) => JSON.parse(readFileSync(file, 'utf8')).total.branches);
  const add = (key) => branches.reduce((sum, counts) => sum + counts[key], 0);
  const percent = (100 * add('covered')) / add('total');
  const output = `The tests cover ${percent.toFixed(1)} % of the branches in src/core folders. The minimum is 95 %.`;
  return { passed: percent >= 95 ? 1 : 0, failed: percent >= 95 ? 0 : 1, output };
}

async function endToEnd(processes, bus = 'nats') {
  const more = {
    DAS_E2E_PROCESSES: processes,
    DAS_TEST_BUS: bus,
    ...(tier === 'full' || tier === 'nightly' ? { FUZZ_TREES: '60' } : {}),
    ...(tier === 'nightly' ? { FUZZ_SUBMISSIONS: '10000' } : {}),
  };
  rmSync(join(reports, 'e2e'), { recursive: true, force: true });
  const { ok } = await execute(getBinPath('nx'), ['run', 'e2e:e2e', '--output-style=static'], { show: true, more });
  return readReports(['e2e'], ok);
}

/** Yields all folders that contain Python tests. */
function* listPythonFolders(folder) {
  const entries = readdirSync(folder, { withFileTypes: true });
  if (entries.some(({ name }) => /^test_.*\.py$/.test(name))) yield folder;
  for (const entry of entries) {
    if (entry.isDirectory() && !/^(node_modules|dist|__pycache__|\..*)$/.test(entry.name))
      yield* listPythonFolders(join(folder, entry.name));
  }
}

async function runPythonTests() {
  const sum = { passed: 0, failed: 0, skipped: 0, output: '' };
  for (const folder of [...listPythonFolders(join(root, 'libs')), ...listPythonFolders(join(root, 'examples'))]) {
    const args = ['-B', '-m', 'unittest', 'discover', '-s', relative(root, folder), '-p', 'test_*.py'];
    const { ok, output } = await execute('python3', args);
    const ran = Number(/^Ran (\d+) test/m.exec(output)?.[1] ?? 0);
    const bad = [...output.matchAll(/(?:failures|errors)=(\d+)/g)].reduce((n, [, count]) => n + Number(count), 0);
    const failed = ok ? 0 : Math.max(bad, 1);
    const skipped = Number(/\bskipped=(\d+)/.exec(output)?.[1] ?? 0);
    sum.passed += Math.max(ran - failed - skipped, 0);
    sum.failed += failed;
    sum.skipped += skipped;
    if (!ok) sum.output += output;
  }
  return sum;
}

/** Runs the tests in `tools`. They use the test runner of Node.js, which needs no packages. */
async function runToolTests() {
  const files = readdirSync(join(root, 'tools')).filter((name) => name.endsWith('.spec.mjs'));
  const { ok, output } = await execute(process.execPath, [
    '--test',
    '--test-reporter=tap',
    ...files.map((file) => `tools/${file}`),
  ]);
  const count = (word) => Number(new RegExp(`^# ${word} (\\d+)`, 'm').exec(output)?.[1] ?? 0);
  return { passed: count('pass'), failed: ok ? 0 : Math.max(count('fail'), 1), skipped: count('skipped'), output };
}

async function checkLeftovers() {
  const running = await findLeftovers({ run, temp, since: began });
  const left = [
    ...running.map(({ pid, command }) => `still running: ${pid} ${command}`),
    ...readdirSync(temp).map((name) => `not deleted: ${name} in the temporary folder`),
  ];
  return { passed: left.length === 0 ? 1 : 0, failed: left.length, output: left.join('\n') };
}

function finish() {
  rmSync(scratch, { recursive: true, force: true });
  if (failures.length > 0) console.log(formatFailures(failures));
  console.log(formatCounts(total));
}

/** Stops all processes that this run started, and removes their files. */
async function interrupt(signal) {
  isInterrupted = true;
  for (const child of children) child.kill(signal);
  for (const { pid } of await findLeftovers({ run, temp, since: began })) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // The process has just exited.
    }
  }
  rmSync(scratch, { recursive: true, force: true });
  process.exit(130);
}
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, interrupt);

await checkSources();
await runPhase('boundaries and tools', runToolTests);
await runPhase('unit and contract tests', runUnitTests);
if (tier !== 'test') await runPhase('coverage of the cores', checkCoverage);
await runPhase('Python tests', runPythonTests);
await runPhase('end-to-end tests', () => endToEnd('single'));
if (tier === 'full' || tier === 'nightly') {
  await runPhase('end-to-end tests, one process per service', () => endToEnd('split'));
  await runPhase('end-to-end tests on mosquitto', () => endToEnd('single', 'mqtt'));
}
await runPhase('leftover processes and files', checkLeftovers);
finish();
process.exitCode = total.failed === 0 ? 0 : 1;
