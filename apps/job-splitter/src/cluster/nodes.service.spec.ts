import { softwareVersion } from '@das/contracts';
import { NodesService } from './nodes.service.js';

it('finds a node by its ID although another node has this ID as its name', async () => {
  const id = '0b1c2d3e-0000-4000-8000-000000000000';
  const bus = { request: async () => ({ body: {} }) };
  const cluster = { readNodes: async () => ({ nodes: [{ name: id }, { name: 'wanted', id }] }) };
  const nodes = new NodesService(bus as never, cluster as never);
  for (const word of [id, 'wanted']) expect(await nodes.findUndrained(word)).toBe('wanted');
});

it('refuses a bundle with a layer while a control node is too old for it', async () => {
  const node = { name: 'node-1', state: 'alive', role: 'control', slots: 2, version: '0.0.1' };
  const readNodes = async () => ({ nodes: [node] });
  const nodes = new NodesService({} as never, { readNodes, readRecentNodes: readNodes } as never);
  await expect(nodes.checkLayer({})).rejects.toThrow(/npm packages .* too new for node-1/);
});

describe('the needs of a job that shares workers', () => {
  const node = { name: 'node-1', state: 'alive', role: 'control', slots: 2, version: softwareVersion };

  /** Returns the number of new lists that the check has read. */
  async function check(recent: object, current: object): Promise<number> {
    const readNodes = jest.fn(async () => ({ nodes: [current] }));
    const cluster = { readNodes, readRecentNodes: async () => ({ nodes: [recent] }) };
    await new NodesService({} as never, cluster as never).checkNeeds({ shareWorkers: true });
    return readNodes.mock.calls.length;
  }

  it('are accepted by a recent list of nodes, but refused only by a new one', async () => {
    const old = { ...node, version: '0.0.1' };
    expect(await check(node, node)).toBe(0);
    expect(await check(old, node)).toBe(1);
    await expect(check(old, old)).rejects.toThrow('too new for node-1');
  });
});
