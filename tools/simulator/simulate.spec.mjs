// @tier ci
// Runs simulations of whole clusters with tools/simulate.mjs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { mutants } from './dist/index.js';
import { simulate } from './run-program.mjs';

/** The number of runs for each strategy. */
const seeds = Number(process.env.SEEDS ?? 20);

describe('tools/simulate.mjs', () => {
  for (const strategy of ['bully', 'raft', 'lease']) {
    test(`${strategy}: ${seeds} seeds violate no invariant`, async () => {
      const { code, output } = await simulate('--seeds', `1:${seeds}`, '--strategy', strategy);
      assert.equal(code, 0, output);
      assert.match(output, new RegExp(`^${seeds} seeds \\(${strategy}\\), .* 0 broken; faults: .*crash \\d+`, 'm'));
    });
  }

  test('detects every disabled safety rule', async () => {
    const { code, output } = await simulate('--mutants');
    assert.equal(code, 0, output);
    assert.doesNotMatch(output, /NOT FOUND/);
  });

  test('prints the command that replays a violated invariant, and the replay prints all events', async () => {
    const broken = ['--without', 'heartbeats are not compared with the assignments'];
    const { code, output } = await simulate('--seeds', '1:8', ...broken);
    assert.equal(code, 1);
    const [, replay] = /replay: node tools\/simulate\.mjs (.*)/.exec(output) ?? assert.fail(output);
    const args = [...replay.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, bare]) => quoted ?? bare);
    const first = await simulate(...args);
    const second = await simulate(...args);
    assert.equal(first.code, 1);
    assert.match(first.output, /store: savePlan of n\d/);
    assert.equal(
      first.output.replaceAll(/[\d.]+ s \([\d.]+ seeds\/s\)/g, ''),
      second.output.replaceAll(/[\d.]+ s \([\d.]+ seeds\/s\)/g, ''),
    );
  });

  test('accepts the safety rules in the examples of its documentation', () => {
    const text = readFileSync(join(import.meta.dirname, '../../docs/internals/simulation.md'), 'utf8');
    const named = [...text.matchAll(/--without '([^']+)'/g)].map(([, name]) => name);
    assert.notDeepEqual(named, []);
    for (const name of named) assert.ok(name in mutants, name);
  });

  test('rejects invalid options and prints its help', async () => {
    for (const args of [['--seeds', 'x'], ['--strategy', 'paxos'], ['--nodes', '0'], ['--wrong']]) {
      const { code, output } = await simulate(...args);
      assert.equal(code, 2, args.join(' '));
      assert.match(output, /--seeds A:B/);
    }
  });
});
