// Runs simulations of whole clusters with tools/simulate.mjs. `DAS_TEST_TIER` determines the number of seeds.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { mutants } from './simulator/dist/index.js';

const tier = process.env.DAS_TEST_TIER ?? 'ci';
const seeds = { test: 50, full: 5_000, nightly: 100_000 }[tier] ?? 500;
const hours = ['test', 'ci'].includes(tier) ? 1 : 24;
const strategies = ['bully', 'raft', 'lease'];

/** Runs tools/simulate.mjs. Resolves with its output and its exit code. */
function simulate(...args) {
  const options = { maxBuffer: 256 * 1024 * 1024 };
  return new Promise((resolve) => {
    execFile(process.execPath, [join(import.meta.dirname, 'simulate.mjs'), ...args], options, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

describe('tools/simulate.mjs', { concurrency: 2 }, () => {
  for (const strategy of strategies) {
    test(`${strategy}: ${seeds} seeds violate no invariant`, async () => {
      const { code, output } = await simulate('--seeds', `1:${seeds}`, '--strategy', strategy);
      assert.equal(code, 0, output);
      assert.match(output, new RegExp(`^${seeds} seeds \\(${strategy}\\), .* 0 broken; faults: .*crash \\d+`, 'm'));
    });
  }

  for (const strategy of strategies) {
    test(`${strategy}: ${hours} virtual hours leave no entries in any state map`, async () => {
      const { code, output } = await simulate('--hours', String(hours), '--strategy', strategy);
      assert.equal(code, 0, output);
      assert.match(output, new RegExp(`^${strategy}: ${hours} virtual hours, \\d{2,} jobs, \\d+ restarts`, 'm'));
    });
  }

  test('detects every disabled safety rule', { skip: tier === 'test' }, async () => {
    const { code, output } = await simulate('--mutants');
    assert.equal(code, 0, output);
    assert.doesNotMatch(output, /NOT FOUND/);
  });

  test('simulates fifty nodes', async () => {
    const { code, output } = await simulate('--seeds', '1:2', '--nodes', '50', '--jobs', '12');
    assert.equal(code, 0, output);
  });

  const [nodes, slots] = ['test', 'ci'].includes(tier) ? [200, 2] : [1_000, 64];
  test(`${nodes} nodes with ${slots} slots survive that a tenth of them and the leader crash, and that a tenth joins`, async () => {
    const { code, output } = await simulate('--large', String(nodes), '--slots', String(slots), '--strategy', 'all');
    assert.equal(code, 0, output);
    assert.equal(output.match(new RegExp(`; ${nodes * slots * 5} items complete`, 'g'))?.length, 3, output);
  });

  test('an election among sixty control nodes needs few messages', async () => {
    const { code, output } = await simulate('--large', '60', '--control-nodes', '60', '--slots', '1');
    assert.equal(code, 0, output);
    const counts = /(\d+) messages to one node, (\d+) to all control nodes and (\d+) claims/.exec(output).slice(1);
    assert.ok(Math.max(...counts) <= 50, output);
  });

  test('prints the command that replays a violated invariant, and the replay prints all events', async () => {
    const broken = ['--without', 'heartbeats are not compared with the assignments'];
    const { code, output } = await simulate('--seeds', '1:8', ...broken);
    assert.equal(code, 1);
    const [, replay] = /replay: node tools\/simulate\.mjs (.*)/.exec(output) ?? assert.fail(output);
    const args = [...replay.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, bare]) => quoted ?? bare);
    const [first, second] = [await simulate(...args), await simulate(...args)];
    assert.equal(first.code, 1);
    assert.match(first.output, /store: savePlan of n\d/);
    assert.equal(
      first.output.replaceAll(/[\d.]+ s \([\d.]+ seeds\/s\)/g, ''),
      second.output.replaceAll(/[\d.]+ s \([\d.]+ seeds\/s\)/g, ''),
    );
  });

  test('accepts the safety rules in the examples of its documentation', () => {
    const text = readFileSync(join(import.meta.dirname, '../docs/internals/simulation.md'), 'utf8');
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
