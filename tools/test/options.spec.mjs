import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOptions } from './options.mjs';

const parse = (line, env = {}) => parseOptions(line.split(' ').filter(Boolean), env);

test('each kind of run has its tiers', () =>
  assert.deepEqual(
    ['', '--ci', '--release', '--release lab', '--nightly'].map((line) => parse(line).tiers.join(' ')),
    ['fast', 'fast ci', 'release', 'release', 'fast ci release'],
  ));

test('only --systems boots virtual machines', () => {
  for (const line of ['--systems', '--systems nfs']) assert.deepEqual(parse(line).tiers, ['systems']);
  assert.deepEqual(parse('nfs').tiers, ['fast', 'ci', 'release']);
  for (const line of ['--systems --release', '--systems --nightly']) assert.throws(() => parse(line));
});

test('only a nightly run changes the seed, unless a person chooses it', () => {
  for (const line of ['', '--ci', '--release']) assert.deepEqual(parse(line).env, { DAS_TEST_SEED: '1' });
  assert.notEqual(parse('--nightly').env.DAS_TEST_SEED, '1');
  assert.equal(parse('--nightly', { DAS_TEST_SEED: '7' }).env.DAS_TEST_SEED, '7');
});

test('CI runs each static check once, itself or through the plain `npm test`', () =>
  assert.deepEqual([...parse('').checks, ...parse('--ci').checks], ['format', 'typecheck', 'lint', 'audit']));

test('CI cannot run a part of its tests', () => {
  for (const line of ['--ci lab', '--ci --release', '--ci -t title', '--ci --project e2e'])
    assert.throws(() => parse(line));
});
