// @tier release
// Long and large simulations of whole clusters.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { simulate } from './run-program.mjs';

const hours = Number(process.env.SIMULATED_HOURS ?? 1);
const [nodes, slots] = (process.env.SIMULATED_SLOTS ?? '200x2').split('x').map(Number);
const strategies = ['bully', 'raft', 'lease'];

describe('tools/simulate.mjs', () => {
  for (const strategy of strategies) {
    test(`${strategy}: ${hours} virtual hours leave no entries in any state map`, async () => {
      const { code, output } = await simulate('--hours', String(hours), '--strategy', strategy);
      assert.equal(code, 0, output);
      assert.match(output, new RegExp(`^${strategy}: ${hours} virtual hours, \\d{2,} jobs, \\d+ restarts`, 'm'));
    });
  }

  test('simulates fifty nodes', async () => {
    const { code, output } = await simulate('--seeds', '1:2', '--nodes', '50', '--jobs', '12');
    assert.equal(code, 0, output);
  });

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
});
