import { createNodeEnvironment } from './cluster-options.js';

describe('a node permits the folders of its user only in a cluster on loopback', () => {
  it.each([
    [{}, 'true'],
    [{ bind: '::1' }, 'true'],
    [{ env: { DAS_ALLOW_OWN: 'false' } }, 'false'],
    [{ bind: '0.0.0.0', env: { DAS_ALLOW_OWN: 'true' } }, 'false'],
    [{ relayPort: 7422 }, 'false'],
    [{ natsUrl: 'nats://127.0.0.1:4222' }, 'false'],
  ])('%j: %s', (more, expected) => {
    const node = { name: 'a', index: 0, home: '/h', tokenFile: '/h/token' };
    const options = { home: '/h', nodes: ['a'], env: {}, ...more };
    const env = createNodeEnvironment(
      options,
      { ...node, gpus: [] },
      { natsUrl: 'nats://a:1', databaseUrl: undefined },
    );
    expect(env['DAS_ALLOW_OWN']).toBe(expected);
  });
});

it.each([
  ['b', {}, undefined],
  ['a', {}, 'membership,election,job-splitter,executor,telemetry'],
  ['a', { DAS_NODE_SERVICES: 'results-store' }, 'results-store'],
])(
  'only the five candidates of an election run a results-store, unless the user chooses the services: %s, %j',
  (name, env, services) => {
    const node = { name, index: 0, home: '/h', tokenFile: '/h/token', gpus: [] };
    const servers = { natsUrl: 'nats://a:1', databaseUrl: 'postgres://a/das' };
    expect(createNodeEnvironment({ home: '/h', nodes: [...'abcdef'], env }, node, servers)['DAS_NODE_SERVICES']).toBe(
      services,
    );
  },
);

it.each([
  [{}, 'true'],
  [{ nodes: ['a', 'b'] }, 'false'],
  [{ bind: '0.0.0.0', env: { DAS_ALONE: 'true' } }, 'false'],
  [{ natsUrl: 'nats://127.0.0.1:4222' }, 'false'],
])('a node is alone only in a private cluster of one node: %j', (more, expected) => {
  const node = { name: 'a', index: 0, home: '/h', tokenFile: '/h/token', gpus: [] };
  const servers = { natsUrl: 'nats://a:1', databaseUrl: undefined };
  const env = createNodeEnvironment({ home: '/h', nodes: ['a'], env: {}, ...more }, node, servers);
  expect(env['DAS_ALONE']).toBe(expected);
});

describe('the gossip settings of createNodeEnvironment', () => {
  const createEnvironment = (env: Record<string, string>, more: object, index = 0) =>
    createNodeEnvironment(
      { home: '/h', nodes: ['a'], env, ...more },
      { name: 'a', index, home: '/h', tokenFile: '/h/token', gpus: [] },
      { natsUrl: 'nats://x:1', databaseUrl: 'none' },
    );

  it('are absent by default', () => {
    const names = Object.keys(createEnvironment({}, {})).filter((name) => name.startsWith('DAS_GOSSIP'));
    expect(names).toEqual([]);
  });

  it('contain consecutive ports if a port is set', () => {
    expect([0, 2].map((index) => createEnvironment({ DAS_GOSSIP_PORT: '7946' }, {}, index)['DAS_GOSSIP_PORT'])).toEqual(
      ['7946', '7948'],
    );
    expect(createEnvironment({ DAS_METRICS_PORT: '9464' }, {}, 2)['DAS_METRICS_PORT']).toBe('9466');
    expect(createEnvironment({ DAS_GOSSIP_PORT: '0' }, {}, 2)['DAS_GOSSIP_PORT']).toBe('0');
  });

  it('contain the listen address, unless the operator sets DAS_GOSSIP_BIND', () => {
    expect(createEnvironment({}, { gossipBind: '10.0.0.5' })['DAS_GOSSIP_BIND']).toBe('10.0.0.5');
    expect(createEnvironment({ DAS_GOSSIP_BIND: '10.0.0.9' }, { gossipBind: '10.0.0.5' })['DAS_GOSSIP_BIND']).toBe(
      '10.0.0.9',
    );
  });
});
