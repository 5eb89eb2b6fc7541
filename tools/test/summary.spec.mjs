import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInstallCommands } from './install.mjs';
import { listMissingPrograms, summarize } from './summary.mjs';

const toResult = (name, more) => ({ name, passed: 2, failures: [], skips: [], cpu: 1, wall: 1, ...more });

function run(results, more) {
  const commands = formatInstallCommands(listMissingPrograms(results));
  return summarize(results, { selected: results, others: [], budget: 'fast', isStrict: false, commands, ...more });
}

test('a run without a program passes, and names the files and the command that installs it', () => {
  const others = [{ name: 'e2e/b', reason: 'slice 2' }];
  const { text, isPassed } = run([toResult('libs/a', { skips: ['needs nats, root', 'needs nats, root'] })], { others });
  assert.equal(isPassed, true);
  assert.match(
    text,
    /1 files, slice 2\n +2 tests, needs nats, root: libs\/a\n.*\n {2}sudo apt-get install .* nats-server\n/,
  );
  assert.match(text, /\n2 passed, 0 failed, 2 skipped$/);
});

test('in CI, only an ability of the machine excuses a test', () => {
  const reasons = ['needs root', 'needs a loop device', 'needs nats', 'needs root, minio', ''];
  const outcomes = reasons.map((reason) => run([toResult('libs/a', { skips: [reason] })], { isStrict: true }).isPassed);
  assert.deepEqual(outcomes, [true, true, false, false, false]);
});

test('a focused test and a mistyped title fail each run', () => {
  assert.equal(run([toResult('libs/a', { skips: [''] })]).isPassed, false);
  assert.equal(run([toResult('libs/a', { skips: ['another title'] })]).isPassed, true);
  assert.match(
    run([toResult('libs/a', { passed: 0, skips: ['another title'] })]).text,
    /no test has run in\n +libs\/a/,
  );
});

test('a failed test and a file without a result each fail the run', () => {
  assert.match(run([toResult('libs/a', { failures: ['● x'] })]).text, /● x\n2 passed, 1 failed, 0 skipped$/);
  const { text, isPassed } = run([], { selected: [{ name: 'libs/lost' }] });
  assert.equal(isPassed, false);
  assert.match(text, /files without a result\n +libs\/lost/);
});

test('an exceeded budget is a warning', () => {
  const { text, isPassed } = run([toResult('e2e/a', { cpu: 66 }), toResult('libs/a', { cpu: 70 })]);
  assert.equal(isPassed, true);
  assert.match(
    text,
    /70 {2}unit tests \(budget of 260\)\n +66 {2}end-to-end, fixed \(warning: over the budget of 65\)/,
  );
  assert.match(text, /70 +1 {2}libs\/a\n +66 +1 {2}e2e\/a/);
});
