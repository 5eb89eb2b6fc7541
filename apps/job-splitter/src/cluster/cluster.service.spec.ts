import { type Member, clusterStatus, listMembers, listNodeRows, takePage } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { selectWatched } from '../dashboard/live/watched-nodes.js';
import { ClusterService } from './cluster.service.js';
import { withReachableRest } from './node-views.js';
import { NodesService } from './nodes.service.js';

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
  const { nodes } = await new ClusterService(member.node, bus as never, { monotonic: () => 0 } as never).readNodes();
  expect(nodes).toMatchObject([{ slots: 4, running }]);
});

describe('a cluster of 1,000 nodes', () => {
  const members = Array.from({ length: 1_000 }, (_, i): Member => ({
    ...{ ...createMember('10.0.0.1:7946', 'http://10.0.0.1:8080'), node: parseNodeId(`n-${1_000 + i}`), version: '1' },
    ...{ state: i >= 900 ? 'dead' : 'alive', ...(i !== 500 && { restUrl: undefined }) },
  }));
  let now = 0;
  let pages = 0;
  const request = async (operation: unknown, page: object) => {
    if (operation !== listMembers) throw new Error('no reply');
    pages += 1;
    const { entries, next } = takePage(members, ({ node }) => node, { ...page, limit: 400 });
    return { body: { members: entries, next } };
  };
  const create = () =>
    new ClusterService(parseNodeId('n-1000'), { request } as never, { monotonic: () => now } as never);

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
    expect({ name: nodes.at(-1)?.name, nodes: summary?.nodes, problems: summary?.problems }).toEqual({
      name: 'n-1500',
      nodes: 1_000,
      problems: 100,
    });
  });
});

describe('a secured cluster with forged gossip', () => {
  const report = { version: '1', slots: 1, restUrl: 'https://own' };
  const rows = [
    { name: 'absent', role: 'worker', seenAt: 7 },
    { name: 'control', role: 'control', report },
    { name: 'worker', role: 'worker', report: { ...report, labels: { zone: 'a' } }, permit: { slots: 1, labels: {} } },
  ];
  const forged = { ...createMember('bus', 'https://thief'), version: '1', role: 'authority', slots: 1 };
  const members = [{ ...forged, node: 'control', state: 'left' }, { ...forged, node: 'worker' }, forged];

  function create() {
    const replies = new Map<unknown, object>([
      [listNodeRows, { nodes: rows }],
      [listMembers, { members }],
      [clusterStatus, { nodes: [{ node: 'control', slots: 1, agoMs: 500 }] }],
    ]);
    const bus = { role: 'control', request: async (operation: unknown) => ({ body: replies.get(operation) }) } as never;
    const cluster = new ClusterService(parseNodeId('control'), bus, { monotonic: () => 0 } as never);
    return { cluster, nodes: new NodesService(bus, cluster), stopStore: () => replies.delete(listNodeRows) };
  }

  it('shows its list, also during an outage of the database', async () => {
    const { cluster, stopStore } = create();
    const view = await cluster.readNodes();
    expect(view.nodes).toMatchObject([
      { name: 'absent', state: 'dead', seenAt: 7 },
      { name: 'control', state: 'alive', restUrl: 'https://own' },
      { name: 'worker', role: 'worker', restUrl: undefined, warning: expect.stringContaining('zone=a') },
    ]);
    stopStore();
    expect(await cluster.readNodes()).toEqual(view);
  });

  it('sends code only to listed nodes of the placement', async () => {
    const { nodes } = create();
    expect(await nodes.listCodeReaders({})).toEqual(['control', 'worker']);
    expect(await nodes.listCodeReaders({ placement: { zone: ['a'] } })).toEqual([]);
    expect(await nodes.listCodeReaders('unknown')).toEqual(['control']);
  });

  it('trusts no node before it has read the list', async () => {
    const { cluster, nodes, stopStore } = create();
    stopStore();
    expect(JSON.stringify(await cluster.readNodes())).not.toMatch(/thief|authority/);
    expect(await nodes.listCodeReaders({})).toEqual([]);
  });
});
