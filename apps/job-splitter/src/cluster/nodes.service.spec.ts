import { NodesService } from './nodes.service.js';

it('finds a node by its ID although another node has this ID as its name', async () => {
  const id = '0b1c2d3e-0000-4000-8000-000000000000';
  const bus = { request: async () => ({ body: {} }) };
  const cluster = { readNodes: async () => ({ nodes: [{ name: id }, { name: 'wanted', id }] }) };
  const nodes = new NodesService(bus as never, cluster as never);
  for (const word of [id, 'wanted']) expect(await nodes.findUndrained(word)).toBe('wanted');
});
