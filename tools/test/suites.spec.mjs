// @needs git
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { findMissing, root } from './needs.mjs';
import { listNeeds, listSuites, matchSuites, parseSuites } from './suites.mjs';

const listTiers = (text, project) => parseSuites('a', text, project).map(({ name, tier }) => `${name} ${tier}`);

test('a file has one tier, and its variants do not slow down `npm test`', () => {
  assert.deepEqual(listTiers('', 'libs/foundation/kernel'), ['a fast']);
  assert.deepEqual(listTiers('// @tier release\n// @also split\n', 'e2e'), ['a release', 'a@split release']);
  assert.deepEqual(listTiers('# @tier ci\n', '.'), ['a ci']);
  assert.deepEqual(listTiers('// @tier fast\n// @also split mqtt\n', 'e2e'), ['a fast', 'a@split ci', 'a@mqtt ci']);
});

test('a declaration with which a file would never run is an error', () => {
  assert.throws(() => listTiers('// @tier nightly\n', 'e2e'), /fast, ci, release, systems$/);
  assert.throws(() => listTiers('', 'e2e'), /fast, ci, release, systems$/);
  assert.throws(() => listTiers('// @tier fast\n// @also splt\n', 'e2e'), /takes: split, mqtt/);
  assert.throws(() => listTiers('// @also split\n', 'libs/foundation/kernel'), /is for end-to-end files/);
});

test('a text selects a variant only if it names one', () => {
  const suites = parseSuites('e2e/exec.spec.ts', '// @tier fast\n// @also split\n', 'e2e');
  assert.deepEqual([matchSuites(suites, ['exec']), matchSuites(suites, ['ts@split'])], [[suites[0]], [suites[1]]]);
});

test('each test file of the repository is a suite, or belongs to the tests that end-to-end files run with pytest', () => {
  const patterns = ['*.spec.*', '*.test.*', '*/test_*.py', ':!*.json', ':!*.snap'];
  const files = execFileSync('git', ['ls-files', ...patterns], { cwd: root, encoding: 'utf8' })
    .trim()
    .split('\n');
  const known = new Set(listSuites().map(({ file }) => file));
  assert.ok(files.length > 500);
  assert.deepEqual(
    files.filter((file) => !known.has(file) && !/^(?:e2e\/src\/python|sdk\/python\/tests)\/\w+\.py$/.test(file)),
    [],
  );
});

test('the needs of a file include those of its helpers, and all needs are known', () => {
  const suites = listSuites();
  const names = listNeeds(matchSuites(suites, ['e2e/src/jobs/main-path']));
  assert.ok(names.includes('postgres') && !names.includes('chromium'), names.join(' '));
  findMissing(listNeeds(suites));
  assert.throws(() => findMissing(['postgress']), /unknown need "postgress"/);
});
