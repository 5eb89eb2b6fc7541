// The command of the Nx targets that run tests: `task.mjs [PROJECT-FOLDER] [PART-OF-A-FILE-NAME…] [OPTIONS-OF-JEST]`.
// A project alone runs its tiers `fast` and `always`, or only the first with DAS_TEST_TIER=fast. Named files run in any tier.
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readCosts, startMeter } from './costs.mjs';
import { formatFailure } from './failures.mjs';
import { runJest, runNodeTest, runUnittest } from './frameworks.mjs';
import { findMissing, formatReason, programEnv, root } from './needs.mjs';
import { groupBy, weigh } from './plan.mjs';
import { readResults, writeResult } from './results.mjs';
import { listSuites, matchSuites } from './suites.mjs';

const { DAS_TEST_TIER: tier, NX_TASK_TARGET_PROJECT: nxProject, NX_TASK_TARGET_TARGET: target } = process.env;
const task = target === 'test' ? nxProject : (target ?? 'files');
const resultsFile = join(root, 'coverage', task, 'results.jsonl');

function selectSuites(words) {
  const project = words.find((word) => existsSync(join(root, word, 'package.json')));
  const texts = words.filter((word) => word !== project);
  const suites = listSuites(project).filter((suite) => project === undefined || suite.project === project);
  if (project !== undefined && texts.length === 0)
    return suites.filter((suite) => suite.tier === 'fast' || (suite.tier === 'always' && tier !== 'fast'));
  return [...new Set(texts.flatMap((text) => matchOrFail(suites, text)))];
}

function matchOrFail(suites, text) {
  const exact = suites.filter(({ name }) => name === text);
  const found = exact.length > 0 ? exact : matchSuites(suites, [text]);
  if (found.length > 0) return found;
  console.error(`error: no test file has "${text}" in its name`);
  process.exit(2);
}

/** Returns the time after which suites count as hanging (ms). It is long enough for a slow and busy machine. */
function chooseDeadline(suites) {
  const more = suites[0].project === 'e2e' ? 3 * weigh(suites, readCosts()) : 0;
  return 1000 * (Number(process.env.DAS_TEST_DEADLINE ?? 1_200) + more);
}

async function runGroup(suites, args) {
  const [{ file, project }] = suites;
  const runSuites = file.endsWith('.ts') ? runJest : file.endsWith('.mjs') ? runNodeTest : runUnittest;
  // A person who calls `nx test` reads the report of Jest, and `npm test` has its own. End-to-end files must share their clusters.
  const isEachIsolated = target === 'test' && tier === undefined && project !== 'e2e';
  const problem = await runSuites(suites, { args, timeout: chooseDeadline(suites), isEachIsolated });
  if (problem === undefined) return;
  process.exitCode = 1;
  const own = readResults(resultsFile).filter((result) => suites.some(({ name }) => name === result.name));
  if (own.length < suites.length || own.every(({ failures }) => failures.length === 0))
    writeResult({
      name: project,
      failures: [formatFailure(`the tests of ${project}`, `${problem}; see their output above`)],
    });
}

const argv = process.argv.slice(2);
const wordCount = [...argv, '-'].findIndex((word) => word.startsWith('-'));
const suites = selectSuites(argv.slice(0, wordCount));
rmSync(dirname(resultsFile), { recursive: true, force: true });
mkdirSync(dirname(resultsFile), { recursive: true });
Object.assign(process.env, programEnv, { DAS_TEST_RESULTS: resultsFile });
// The tests start the same program as `das up`.
process.env.DAS_NODE_PROGRAM ??= join(root, 'dist/node.js');

const stop = startMeter();
// A file with `// @needs` may fail already when it is loaded.
const runnable = suites.filter(({ name, needs }) => {
  const missing = findMissing(needs);
  if (missing.length > 0) writeResult({ name, skips: [formatReason(missing)] });
  return missing.length === 0;
});
const groups = groupBy(runnable, ({ file, project, variant }) =>
  file.endsWith('.ts') ? `${project}@${variant}` : file,
);
for (const group of groups.values()) await runGroup(group, argv.slice(wordCount));
// The seconds outside the suites, for example to load them.
const rest = stop().cpu - readResults(resultsFile).reduce((sum, { cpu }) => sum + cpu, 0);
if (suites.length > 0) writeResult({ name: suites[0].project, cpu: Math.max(rest, 0) });
