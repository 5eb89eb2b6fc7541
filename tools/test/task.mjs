// Runs tests one after the other, for queue.mjs and for Nx: `task.mjs [PROJECT-FOLDER] [PART-OF-A-FILE-NAME…] [OPTIONS-OF-JEST]`.
// A project alone runs its tiers `fast` and `ci`. Named files run in any tier.
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readCosts, weigh } from './costs.mjs';
import { formatFailure } from './failures.mjs';
import { runJest, runNodeTest, runUnittest } from './frameworks.mjs';
import { groupBy } from './lists.mjs';
import { findMissing, formatReason, programEnv, root } from './needs.mjs';
import { readResults, writeResult } from './results.mjs';
import { getKind, listSuites, matchSuites } from './suites.mjs';

const { DAS_TEST_REPORTS: folderOfQueue, NX_TASK_TARGET_PROJECT: nxProject = 'files' } = process.env;
const reports = folderOfQueue ?? join(root, 'coverage', nxProject);
const resultsFile = join(reports, 'results.jsonl');

function selectSuites(words) {
  const project = words.find((word) => existsSync(join(root, word, 'package.json')));
  const texts = words.filter((word) => word !== project);
  const suites = listSuites(project).filter((suite) => project === undefined || suite.project === project);
  if (project !== undefined && texts.length === 0) return suites.filter(({ tier }) => tier !== 'release');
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
const chooseDeadline = (suites) =>
  1000 * (Number(process.env.DAS_TEST_DEADLINE ?? 900) + 3 * weigh(suites, readCosts()));

async function runGroup(suites, args) {
  const [{ file, project }] = suites;
  const runSuites = file.endsWith('.ts') ? runJest : file.endsWith('.mjs') ? runNodeTest : runUnittest;
  // A person who calls `nx test` reads the report of Jest, and `npm test` has its own. End-to-end files must share their clusters.
  const isEachIsolated = folderOfQueue === undefined && project !== 'e2e';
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
rmSync(resultsFile, { force: true });
mkdirSync(reports, { recursive: true });
Object.assign(process.env, programEnv, { DAS_TEST_RESULTS: resultsFile });
// Further certificates triple the CPU time of each start of Node.js, and the tests talk only to their own servers.
delete process.env.NODE_EXTRA_CA_CERTS;
// The tests start the same program as `das up`.
process.env.DAS_NODE_PROGRAM ??= join(root, 'dist/node.js');

// A file with `// @needs` may fail already when it is loaded.
const runnable = suites.filter(({ name, needs }) => {
  const missing = findMissing(needs);
  if (missing.length > 0) writeResult({ name, skips: [formatReason(missing)] });
  return missing.length === 0;
});
for (const group of groupBy(runnable, getKind).values()) await runGroup(group, argv.slice(wordCount));
