// Runs one task of queue.mjs: `task.mjs [-t TITLE]`. The folder in DAS_TEST_REPORTS lists its suites, and receives their results.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readCosts, weigh } from './costs.mjs';
import { formatFailure } from './failures.mjs';
import { runJest, runNodeTest, runUnittest } from './frameworks.mjs';
import { findMissing, formatReason } from './needs.mjs';
import { readResults, writeResult } from './results.mjs';
import { dropCertificates } from './scratch.mjs';

const reports = process.env.DAS_TEST_REPORTS;
const resultsFile = join(reports, 'results.jsonl');

/** Returns the time after which suites count as hanging (ms). It is long enough for a slow and busy machine. */
const chooseDeadline = (suites) =>
  1000 * (Number(process.env.DAS_TEST_DEADLINE ?? 900) + 3 * weigh(suites, readCosts()));

async function runGroup(suites, args) {
  const [{ file, project }] = suites;
  const runSuites = file.endsWith('.ts') ? runJest : file.endsWith('.mjs') ? runNodeTest : runUnittest;
  const problem = await runSuites(suites, { args, timeout: chooseDeadline(suites) });
  if (problem === undefined) return;
  process.exitCode = 1;
  const own = readResults(resultsFile).filter((result) => suites.some(({ name }) => name === result.name));
  if (own.length < suites.length || own.every(({ failures }) => failures.length === 0))
    writeResult({
      name: project,
      failures: [formatFailure(`the tests of ${project}`, `${problem}; see their output above`)],
    });
}

const suites = JSON.parse(readFileSync(join(reports, 'suites.json'), 'utf8'));
process.env.DAS_TEST_RESULTS = resultsFile;
dropCertificates();

// A file with `// @needs` may fail already when it is loaded.
const runnable = suites.filter(({ name, needs }) => {
  const missing = findMissing(needs);
  if (missing.length > 0) writeResult({ name, skips: [formatReason(missing)] });
  return missing.length === 0;
});
if (runnable.length > 0) await runGroup(runnable, process.argv.slice(2));
