import { type Member, clusterStatus, listMembers, takePage } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { selectWatched } from '../page/live/watched-nodes.js';
import { Cluster, withReachableRest } from './cluster.js';

const createMember = (address: string, rest: string): Member => ({
  node: parseNodeId('n'),
  state: 'alive',
  incarnation: 1,
  address,
  sinceMs: 1,
  services: [],
  labels: {},
  restUrl: rest,
});

describe('the REST address that a node shows for another node', () => {
  const self = createMember('10.0.0.1:7946', 'http://10.0.0.1:8080');

  it.each(['http://127.0.0.1:1', 'http://[::1]:1', 'http://localhost:1'])(
    'is omitted if it is a loopback address of another machine (%s)',
    (rest) => {
      expect(withReachableRest(createMember('10.0.0.2:7946', rest), self).restUrl).toBeUndefined();
      expect(withReachableRest(createMember('10.0.0.1:7947', rest), self).restUrl).toBe(rest);
    },
  );

  it('is hidden if it is a loopback address of another node that gossips over the bus', () => {
    const one = createMember('bus', 'http://127.0.0.1:1');
    expect(withReachableRest(one, { ...one, node: parseNodeId('other') }).restUrl).toBeUndefined();
    expect(withReachableRest(one, one)).toEqual(one);
  });

  it('is shown if other machines can reach it', () => {
    const rest = 'http://10.0.0.2:8080';
    expect(withReachableRest(createMember('10.0.0.2:7946', rest), self).restUrl).toBe(rest);
  });
});

it.each([
  ['alive', 2],
  ['dead', 0],
] as const)('a node that is %s has %i running attempts', async (state, running) => {
  const member = { ...createMember('10.0.0.1:7946', 'http://10.0.0.1:8080'), state, version: '1' };
  const status = { node: member.node, slots: 4, running: 2, queued: 1, committing: 0 };
  const replies = new Map<unknown, object>([
    [listMembers, { members: [member] }],
    [clusterStatus, { nodes: [status] }],
  ]);
  const bus = { request: async (operation: unknown) => ({ body: replies.get(operation) }) };
  const { nodes } = await new Cluster(member.node, bus as never, { monotonic: () => 0 } as never).readNodes();
  expect(nodes).toMatchObject([{ slots: 4, running }]);
});

describe('a cluster of 1,000 nodes', () => {
  const members = Array.from({ length: 1_000 }, (_, i): Member => ({
    ...{ ...createMember('10.0.0.1:7946', 'http://10.0.0.1:8080'), node: parseNodeId(`n-${1_000 + i}`), version: '1' },
    ...{ state: i >= 900 ? 'dead' : 'alive', ...(i !== 500 && { restUrl: undefined }) },
  }));
  let [now, pages] = [0, 0];
  const request = async (operation: unknown, page: object) => {
    if (operation !== listMembers) throw new Error('no reply');
    pages += 1;
    const { entries, next } = takePage(members, ({ node }) => node, { ...page, limit: 400 });
    return { body: { members: entries, next } };
  };
  const create = () => new Cluster(parseNodeId('n-1000'), { request } as never, { monotonic: () => now } as never);

  it('is read in pages, at most once per second', async () => {
    const cluster = create();
    pages = 0;
    expect((await cluster.readNodes()).nodes).toHaveLength(1_000);
    await cluster.readNodes();
    expect(pages).toBe(3);
    now += 1_000;
    await cluster.readNodes();
    expect(pages).toBe(6);
  });

  it('has a live state with the nodes that have problems, and with a node on which a page can continue', async () => {
    const { nodes, summary } = selectWatched((await create().readNodes()).nodes);
    expect(nodes.map(({ state }) => state)).toEqual([...Array<string>(50).fill('dead'), 'alive']);
    expect([nodes.at(-1)?.name, summary?.nodes, summary?.problems]).toEqual(['n-1500', 1_000, 100]);
  });
});
