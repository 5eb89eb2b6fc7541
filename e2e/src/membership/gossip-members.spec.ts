// @tier ci
import type { MembersView } from '@das/contracts';
import { startLine } from '../support/command-line.js';
import { clusterForTests, shared, until } from '../support/harness.js';

const names = ['node-1', 'node-2', 'node-3'];
const running = clusterForTests(shared.threeNodes);

const das = (args: readonly string[], node = 1) =>
  startLine(running, running.home, 'das "$@"', args, { env: { DAS_URL: running.node(node).url } }).ended;

describe('three nodes with gossip', () => {
  it('know each other, and report this in `das nodes --wide`', async () => {
    // A stall makes members suspect for a moment.
    const shown = await until('every node is alive, with all services', async () => {
      const { stdout } = await das(['nodes', '--wide']);
      const services = 'election,executor,job-splitter,membership,results-store,telemetry';
      return names.every((name) => new RegExp(`${name} +alive .*${services}`).test(stdout)) && stdout;
    });
    expect(shown).toContain('gossip  encrypted, profile cluster');
    const view = await until('node-3 knows the slots and addresses', async () => {
      const now = JSON.parse((await das(['nodes', '--wide', '--json'], 3)).stdout) as MembersView;
      const members = now.members.filter(({ state, slots, restUrl }) => state === 'alive' && slots && restUrl);
      return members.length === names.length && { ...now, members };
    });
    expect(view.reportedBy).toBe('node-3');
    expect(view.members.map(({ node, slots, restUrl }) => [node, slots, restUrl])).toEqual(
      [1, 2, 3].map((node) => [`node-${node}`, 2, running.node(node).url]),
    );
  });
});
