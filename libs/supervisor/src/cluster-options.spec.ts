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
