import { parseNodeId } from '@das/kernel';
import { type CheckedFacts, type CheckedNode, findCheckProblems, listFindings } from './cluster-checks.js';

const day = 86_400_000;
const base = { address: '10.0.0.1:1', version: '0.3.0', services: ['results-store'], freeDiskBytes: 1e9 };
const healthy = {
  ...{ now: 30 * day, isSuperuser: false, isLocal: true, hasTls: false, connectionsMax: 100, poolSize: 8 },
  ...{ retentionMs: 7 * day, bytes: 1e7, oldestJobAt: 29 * day, backupAt: null, unusedTokens: [] },
};
const credential = { issuedAt: 29 * day, expiresAt: 59 * day, caExpiresAt: 3_000 * day, isBusShared: false };
type Change = Partial<CheckedNode & CheckedFacts['database']>;
const createFacts = (change: Change): CheckedFacts => ({
  nodes: [
    { ...base, node: parseNodeId('a') },
    { ...base, node: parseNodeId('b'), ...change },
  ],
  database: { ...healthy, ...change },
});

it.each<[Change, string, string | undefined]>([
  [{ clockErrorMs: 2_000 }, 'warning clock: the clocks of b', 'CLOCK_DIFFERS'],
  [{ clockErrorMs: 301_000 }, 'fault clock: the clocks of b', 'CLOCK_DIFFERS'],
  [{ unreachable: ['10.0.0.1:1'] }, 'warning network: b cannot connect to 10.0.0.1:1', 'NETWORK_BLOCKED'],
  [{ address: '127.0.0.1:2' }, 'warning network: b announces 127.0.0.1:2', 'NETWORK_BLOCKED'],
  [{ restUrl: 'http://10.0.0.2:80' }, 'warning access: b accepts tokens without TLS', undefined],
  [{ silent: ['a'] }, 'warning network: b gets no reply over UDP from a', 'NETWORK_BLOCKED'],
  [{ hasNamesake: true }, 'fault network: two nodes have the name b', 'NETWORK_BLOCKED'],
  [{ credential: { ...credential, isBusShared: true } }, 'warning access: the broker has no permissions', undefined],
  [
    { credential: { ...credential, caExpiresAt: 90 * day } },
    'warning expiry: the CA has 60 days',
    'CREDENTIAL_EXPIRES',
  ],
  [{ isSuperuser: true }, 'warning access: the nodes are a superuser', 'ACCESS_UNSAFE'],
  [{ isLocal: false }, 'warning access: the connection to Postgres has no TLS', undefined],
  [{ unusedTokens: ['abc'] }, 'warning access: the token abc never expires', 'ACCESS_UNSAFE'],
  [
    { credential: { ...credential, issuedAt: 2 * day, expiresAt: 32 * day } },
    'warning expiry: the credential of b has 48 hours',
    'CREDENTIAL_EXPIRES',
  ],
  [{ version: '0.4.1' }, 'warning versions: the nodes run 0.3.0, 0.4.1', 'VERSIONS_DIFFER'],
  [{ version: '1.0.0' }, 'warning versions', 'VERSIONS_DIFFER'],
  [{ version: '0.5.0' }, 'fault versions', 'VERSIONS_DIFFER'],
  [{ version: '0.2.0' }, 'fault versions: the nodes run 0.2.0, 0.3.0; run `das down`', 'VERSIONS_DIFFER'],
  [{ oldestJobAt: 23 * day }, 'warning safety: no backup', undefined],
  [{ backupAt: 22 * day }, 'warning safety: no backup', 'DATA_AT_RISK'],
  [{ bytes: 1e9 }, 'warning safety: at the present rate', 'DATA_AT_RISK'],
  [{ connectionsMax: 15 }, 'warning safety: the nodes can open 16', 'DATA_AT_RISK'],
])('reports %j as "%s", with the alert %s', (change, line, code) => {
  const flaws = listFindings(createFacts(change)).filter(({ level }) => level !== 'ok');
  expect(flaws.map(({ level, what, message }) => `${level} ${what}: ${message}`)).toEqual([
    expect.stringContaining(line),
  ]);
  expect(findCheckProblems(createFacts(change))[0]?.code).toBe(code);
});

it('finds nothing in a healthy cluster', () => {
  expect(listFindings(createFacts({ credential })).filter(({ level }) => level !== 'ok')).toEqual([]);
});

it('lists ten findings of a check, counts the others, and reports a cluster with too many nodes', () => {
  const create = (i: number) => ({
    ...base,
    services: [],
    node: parseNodeId(`n-${i}`),
    clockErrorMs: i < 4_096 ? 2_000 : 1e6,
  });
  const findings = listFindings({ nodes: Array.from({ length: 4_097 }, (_, i) => create(i)), database: healthy });
  expect(findings.filter(({ what }) => what === 'clock').slice(10)).toEqual([
    { level: 'fault', what: 'clock', message: '4087 more findings of this check' },
  ]);
  expect(findings.at(-1)?.message).toContain('has 4097 nodes, but supports 4096');
});

it('reports that many nodes did not reply, without an alert', () => {
  const nodes = Array.from({ length: 11 }, (_, i) => ({
    ...base,
    services: ['telemetry'],
    node: parseNodeId(`n-${i}`),
  }));
  expect(listFindings({ nodes, database: healthy })[1]?.message).toMatch(/^11 nodes did not reply/);
  expect(findCheckProblems({ nodes, database: healthy })).toEqual([]);
});
