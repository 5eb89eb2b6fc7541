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
    const shown = await until('every service is up', async () => {
      const { code, stdout } = await das(['nodes', '--wide']);
      const services = 'election,executor,job-splitter,membership,results-store,telemetry';
      return code === 0 && stdout.split(services).length === 4 ? stdout : undefined;
    });
    for (const name of names) expect(shown).toMatch(new RegExp(`${name} +alive`));
    expect(shown).toContain('gossip  encrypted, profile cluster');
    const { stdout } = await das(['nodes', '--wide', '--json'], 3);
    const view = JSON.parse(stdout) as MembersView;
    expect(view.reportedBy).toBe('node-3');
    expect(view.members.map(({ node, state, slots, restUrl }) => [node, state, slots, restUrl])).toEqual(
      [1, 2, 3].map((node) => [`node-${node}`, 'alive', 2, running.node(node).url]),
    );
  });
});
