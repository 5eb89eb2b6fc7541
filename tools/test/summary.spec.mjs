import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInstallCommands } from './install.mjs';
import { listMissingPrograms, summarize } from './summary.mjs';

const toResult = (name, more) => ({ name, passed: 2, failures: [], skips: [], seconds: 1, ...more });

function run(results, more) {
  const commands = formatInstallCommands(listMissingPrograms(results));
  return summarize(results, { selected: results, others: [], isStrict: false, commands, ...more });
}

test('a run without a program passes, and names the files and the command that installs it', () => {
  const others = [{ name: 'e2e/b', tier: 'ci' }];
  const { text, isPassed } = run([toResult('libs/a', { skips: ['needs nats, root', 'needs nats, root'] })], { others });
  assert.equal(isPassed, true);
  assert.deepEqual(text.split('\n').slice(1, -1), [
    '1 file was left to the tier ci. To run that tier: .ci/run',
    '2 tests were skipped because this run lacks the program nats and the rights of root:',
    '  libs/a',
    'To install what is missing:',
    '  sudo apt-get install -y --no-install-recommends nats-server',
  ]);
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
