// Runs Jest on two small files that share a sandbox.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { root } from './needs.mjs';
import { readResults } from './results.mjs';

const files = {
  'first.spec.ts': `
    import { afterFile, afterLastFile, explainFailures, needsAbility } from '@das/testing/run';
    jest.setTimeout(1);
    globalThis.events = [];
    explainFailures(() => 'the log of the node');
    afterLastFile(() => console.log('events: ' + events.join(', ')));
    afterAll(() => events.push('hook'));
    describe('a block', () => {
      beforeAll(() => events.push('skipped hook'));
      describe('inner', () => it('is skipped', () => {}));
      needsAbility('wings', false);
    });
    it('is skipped alone', () => needsAbility('fins', false));
    it.skip('has no reason', () => {});
    it('fails', () => {
      afterFile(() => events.push('after the file'));
      throw new Error('wrong');
    });
    it('has the timeout of its file', () => new Promise(() => {}));`,
  'second.spec.ts': `
    import * as fc from 'fast-check';
    afterAll(() => Promise.reject(new Error('cannot stop')));
    it('has the usual timeout', () => new Promise((resolve) => setTimeout(resolve, 20)));
    it('has the seed', () => void events.push('seed ' + fc.readConfigureGlobal().seed));
    it('fails too', () => expect(1).toBe(2));`,
};

test('each file of a sandbox has its own result, skips, timeout, explanations and clean-up', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'das-jest-'));
  context.after(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const env = {
    PATH: process.env.PATH,
    NODE_PATH: join(root, 'node_modules'),
    DAS_TEST_PROJECT: 'libs/testing',
    DAS_TEST_SEED: '42',
    DAS_TEST_RESULTS: join(folder, 'results'),
    DAS_TEST_FILES: JSON.stringify(Object.keys(files).map((name) => relative(root, join(folder, name)))),
  };
  const args = ['-c', 'tools/test/queue.config.mjs', '--runTestsByPath', 'tools/test/entry.cjs'];
  const { status, stdout, stderr } = spawnSync('node_modules/.bin/jest', args, { cwd: root, env, encoding: 'utf8' });
  assert.equal(status, 1);
  assert.match(stdout + stderr, /events: hook, after the file, seed 42\n/);
  const [first, second] = readResults(env.DAS_TEST_RESULTS);
  assert.deepEqual([first.passed, first.skips], [0, ['needs wings', 'needs fins', '']]);
  assert.match(first.failures.join('\n'), /› fails\n.*wrong.*the log of the node\n.*timeout of 1 ms/s);
  assert.deepEqual([second.passed, second.failures.length], [2, 2]);
  assert.doesNotMatch(second.failures[0], /the log of the node/);
  assert.match(second.failures[1], /outside its tests\n.*cannot stop/);
});
