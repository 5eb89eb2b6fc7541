import { softwareVersion } from '@das/contracts';
import { NodeOffersService } from './node-offers.service.js';

describe('the needs of a job that shares workers', () => {
  const node = { name: 'node-1', state: 'alive', role: 'control', slots: 2, version: softwareVersion };

  /** Returns the number of new lists that the check has read. */
  async function check(recent: object, current: object): Promise<number> {
    const readNodes = jest.fn(async () => ({ nodes: [current] }));
    const cluster = { readNodes, readRecentNodes: async () => ({ nodes: [recent] }) };
    await new NodeOffersService({} as never, cluster as never).check({ shareWorkers: true } as never);
    return readNodes.mock.calls.length;
  }

  it('are accepted by a recent list of nodes, but refused only by a new one', async () => {
    const old = { ...node, version: '0.0.1' };
    expect(await check(node, node)).toBe(0);
    expect(await check(old, node)).toBe(1);
    await expect(check(old, old)).rejects.toThrow('too new for node-1');
  });
});
