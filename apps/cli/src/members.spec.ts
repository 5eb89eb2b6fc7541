import { text } from 'node:stream/consumers';
import type { KeysView, MembersView } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { findLocalAddress } from '@das/supervisor';
import { StubCluster } from './testing/stub-cluster.js';

const member = {
  node: parseNodeId('node-1'),
  state: 'alive' as const,
  incarnation: 3,
  address: '10.0.0.1:7946',
  sinceMs: 65_000,
  version: '0.1.0',
  services: ['executor', 'membership'],
  labels: { zone: 'west' },
  rttMs: 0.4,
};
const { version: _version, ...agent } = { ...member, node: parseNodeId('agent'), services: [], labels: {} };
const members: MembersView = {
  reportedBy: parseNodeId('node-1'),
  members: [agent, member, { ...member, node: parseNodeId('node-2'), state: 'dead', sinceMs: 4_000 }],
  gossip: {
    node: parseNodeId('node-1'),
    address: member.address,
    profile: 'cluster',
    label: '',
    encrypted: true,
    healthScore: 1,
    members: { alive: 2, suspect: 0, dead: 1, left: 0 },
    notes: { 'wire.label': 2 },
  },
};
const keys: KeysView = {
  complete: true,
  nodes: [
    { node: parseNodeId('node-1'), outcome: 'done', keys: [{ fingerprint: '1a2b3c4d', bytes: 32, primary: true }] },
  ],
};

describe('das nodes --wide and das cluster rotate-keys gossip', () => {
  const stub = StubCluster.forTests();
  let reply: unknown;
  let requests: string[];

  beforeEach(() => {
    requests = [];
    reply = members;
    for (const route of ['GET /v1/members', 'GET /v1/members?limit=50', 'GET /v1/gossip/keys', 'POST /v1/gossip/keys'])
      stub.routes[route] = (request, response) =>
        void text(request).then((body) => {
          requests.push(`${route} ${body}`.trim());
          response.end(JSON.stringify(reply));
        });
  });

  const das = (args: string[], input = '') => {
    stub.piped = input;
    return stub.das(args);
  };

  it('lists the members', async () => {
    const { out } = await das(['nodes', '--wide']);
    expect(out).toMatch(
      /node-1 +alive +1 min 05 s +10\.0\.0\.1:7946 +direct +3 +0\.4 ms +0\.1\.0 +executor,membership +zone=west/,
    );
    expect(out).toMatch(/agent .*\(foreign\)/);
    expect(out).toContain(
      'reported by node-1\ngossip  encrypted, profile cluster, health score 1\nnotes   wire.label 2\n',
    );
    expect(JSON.parse((await das(['nodes', '--wide', '--json'])).out)).toEqual(members);
    expect(requests).toEqual(['GET /v1/members?limit=50', 'GET /v1/members']);
  });

  it('prints the fingerprints of the keys', async () => {
    reply = keys;
    const { code, out } = await das(['cluster', 'rotate-keys', 'gossip', '--list']);
    expect({ code, out }).toEqual({ code: 0, out: expect.stringMatching(/node-1 +done +1a2b3c4d \* \(AES-256\)/) });
    expect(requests).toEqual(['GET /v1/gossip/keys']);
  });

  it('replaces the key with a random one, or with one from the command line or standard input', async () => {
    reply = keys;
    const rotate = (words: string[], input?: string) => das(['cluster', 'rotate-keys', 'gossip', ...words], input);
    expect([await rotate([]), await rotate(['-'], 'KEY\n')]).toMatchObject(Array(2).fill({ code: 0, err: '' }));
    expect((await rotate(['KEY'])).err).toContain('`echo KEY | das cluster rotate-keys gossip -`');
    const given = 'POST /v1/gossip/keys {"key":"KEY"}';
    expect(requests).toEqual(['GET /v1/gossip/keys', expect.stringMatching(/^POST .*"key":"\S{44}"/), given, given]);
  });

  it('draws no key that foreign members would lack', async () => {
    reply = { complete: false, nodes: [{ node: 'agent', outcome: 'foreign', keys: [] }] };
    expect((await das(['cluster', 'rotate-keys', 'gossip'])).err).toContain('foreign members agent');
    expect(requests).toEqual(['GET /v1/gossip/keys']);
  });

  it('exits with 1 and names the node that failed', async () => {
    const silent = { node: parseNodeId('node-2'), outcome: 'unreachable' as const, reason: 'no answer', keys: [] };
    reply = { complete: false, nodes: [...keys.nodes, silent] };
    const { code, out, err } = await das(['cluster', 'rotate-keys', 'gossip']);
    expect({ code, err }).toEqual({ code: 1, err: 'error: failed on some nodes: node-2 (unreachable)\n' });
    expect(out).toMatch(/node-2 +unreachable +no answer/);
  });

  it.each([
    [['cluster', 'rotate-keys', 'gossip', '-'], '\n'],
    [['cluster', 'rotate-keys', 'gossip', 'KEY', '--list'], ''],
  ])('rejects %j with exit code 2', async (args, input) => {
    expect((await das(args, input)).code).toBe(2);
    expect(requests).toEqual([]);
  });
});

it('finds the local address that reaches a host', async () => {
  expect(await findLocalAddress('127.0.0.1', 4222)).toBe('127.0.0.1');
  expect(await findLocalAddress('::1', 4222)).toBe('::1');
  expect(await findLocalAddress('no-such-host.invalid', 4222)).toBeUndefined();
});
