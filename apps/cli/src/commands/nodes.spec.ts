import { type NodeView, selectNodes } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { StubCluster } from '../testing/stub-cluster.js';

describe('a cluster of 1,000 nodes', () => {
  const stub = StubCluster.forTests();
  const nodes = Array.from({ length: 1_000 }, (_, i): NodeView => ({
    ...{ name: parseNodeId(`n-${1_000 + i}`), state: i === 700 ? 'dead' : 'alive', leader: false },
    ...{ slots: 64, running: 0, queued: 0, version: '1', ...(i === 800 && { warning: 'no workers' }) },
  }));
  beforeEach(() => {
    stub.routes['GET /v1/nodes'] = stub.routes['GET /v1/nodes?*'] = ({ url = '' }, response) => {
      const { limit, problems, ...query } = Object.fromEntries(new URLSearchParams(url.split('?')[1]));
      const request = { ...query, problems: problems === '1', limit: Number(limit ?? Infinity), isStream: true };
      response.end(JSON.stringify(selectNodes(nodes, request)));
    };
  });
  const listNames = async (...args: string[]) => (await stub.das(['nodes', ...args])).out.match(/^n-\d+(?= )/gm);

  it('lists the nodes with problems first, and says how to see the others', async () => {
    const { out } = await stub.das(['nodes']);
    expect(out).toMatch(/^NODE.*\nn-1700 +dead.*\nn-1800 .*\nn-1000 /);
    expect(out).toContain('n-1800: no workers\n… 950 more; list them with `das nodes --all`');
    expect(out).toContain('nodes   1,000, 2 with problems, 63,936 slots available\nstate   alive (999), dead (1)');
  });

  it('lists all nodes, or the nodes that match', async () => {
    expect(await listNames('--all')).toHaveLength(1_000);
    expect(await listNames('--problems')).toEqual(['n-1700', 'n-1800']);
    expect(await listNames('--name', '*700', '--state', 'dead')).toEqual(['n-1700']);
    expect(await listNames('--label', 'name=n-1002')).toEqual(['n-1002']);
    expect((await stub.das(['nodes', '--name', 'n'])).out).toContain('no node matches');
    expect((JSON.parse((await stub.das(['nodes', '--json'])).out) as { nodes: [] }).nodes).toHaveLength(1_000);
  });

  it('prints only the summary as its status', async () => {
    stub.routes['GET /v1/leader'] = (_, response) => response.end('{"leader":"n-1000","term":1}');
    stub.routes['GET /v1/session'] = (_, response) => response.end('{"scopes":["read"]}');
    stub.routes['GET /v1/jobs?*'] = (_, response) => response.end('{"rows":[]}');
    const { out } = await stub.das(['status']);
    expect(out).toMatch(/^nodes {3}1,000, 2 with problems/);
    expect(out).toContain('`das nodes --problems` lists the nodes');
  });
});
