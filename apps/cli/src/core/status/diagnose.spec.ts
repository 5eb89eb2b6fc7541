import type { Outage, ServiceName } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { diagnoseCluster, diagnoseMachine } from './diagnose.js';
import type { ClusterFacts, LocalNode, MachineFacts, Reachability, Diagnosis } from './facts.js';

const node: LocalNode = { name: 'n1', isReady: true, logFile: '/h/log/n1.log' };
const report = { version: '1', isConnected: true, slots: 1, attempts: 0 };
const healthy: MachineFacts = {
  home: '/h',
  das: 'das',
  role: 'first',
  phase: 'ready',
  isDiskFull: false,
  nodes: [{ ...node, report }],
  downServers: [],
  brokers: [],
};
const probes = (...reaches: Reachability[]) => reaches.map((reach, index) => ({ name: `m${index + 2}`, reach }));
const server = (hasMajority: boolean, hasPrimary: boolean, ...others: Reachability[]): Partial<MachineFacts> => ({
  role: 'server',
  servers: { hasMajority, primary: hasPrimary ? 'm2' : undefined, others: probes(...others) },
});
const worker = (...brokers: Reachability[]): Partial<MachineFacts> => ({ role: 'worker', brokers: probes(...brokers) });
const format = (troubles: Diagnosis[]): string =>
  troubles.map(({ level, code, cause, next }) => `${level} ${code}: ${cause} → ${next}`).join('\n');

describe('the diagnosis of a machine', () => {
  it.each<[string, Partial<MachineFacts>, RegExp]>([
    ['nothing if all works', {}, /^$/],
    ['nothing if one of three servers is unavailable', server(true, true, 'open', 'silent'), /^$/],
    ['nothing if a worker reaches most servers', worker('open', 'open', 'silent'), /^$/],
    [
      'servers that have not joined yet',
      server(true, true),
      /^warning majority: .*2 more server machines.*--role server.*$/,
    ],
    [
      'both missing servers, and not the nodes that wait for them',
      { ...server(false, false, 'silent', 'refused'), nodes: [] },
      /^fault majority: .*m2 is off or cut off and m3 runs no DAS.* → switch on one of .*`das up --detach`.*$/,
    ],
    [
      'etcd if all servers run without a majority',
      server(false, false, 'open', 'open'),
      /^fault majority: .*etcd.log.*$/,
    ],
    [
      'the machine with the last commits',
      server(true, false, 'open', 'refused'),
      /^fault primary: .*m3 .*last commits → log in to that machine.*$/,
    ],
    [
      'Patroni if all servers run without a primary',
      server(true, false, 'open', 'open'),
      /^fault primary: .*patroni.log.*$/,
    ],
    [
      'a full disk before the server that it has stopped',
      { isDiskFull: true, downServers: [{ name: 'Postgres', logFile: '/pg.log' }] },
      /^fault disk: .*\nfault server: Postgres .*\/pg.log.*$/,
    ],
    ['a start', { phase: 'starting', nodes: [] }, /^fault starting: DAS is starting.*$/],
    [
      'why a node cannot start',
      { nodes: [{ ...node, isReady: false, fault: 'port in use' }] },
      /^fault node: n1 cannot start: port in use.*$/,
    ],
    [
      'only a warning while another node is ready',
      { nodes: [node, { ...node, isReady: false }] },
      /^warning starting: .*$/,
    ],
    [
      'a lost connection',
      { ...worker('open'), nodes: [{ ...node, report: { ...report, isConnected: false } }] },
      /^fault bus: .*$/,
    ],
    [
      'a name without an address',
      worker('unknown'),
      /^fault unreachable: .*m2 has no known address.*das join NEW_URL.*$/,
    ],
    ['the servers that a worker misses', worker('open', 'silent', 'silent'), /^warning majority: .*m3 .* and m4 .*$/],
    [
      'the cluster before the stopped worker, which needs it',
      { ...worker('silent'), phase: 'stopped' },
      /^fault unreachable: .*\nfault stopped: .*`das join --detach`$/,
    ],
    [
      'the home in the command',
      { phase: 'stopped', das: 'das --home /h' },
      /^fault stopped: no cluster runs.*`das --home \/h up --detach`$/,
    ],
    [
      'a stop in progress',
      { role: 'server', phase: 'stopping' },
      /^fault stopped: .*when it has stopped, run `das up --detach`$/,
    ],
    [
      'only a refusal, because a restart cannot help',
      { ...worker('open'), phase: 'stopped', refusal: { cause: 'revoked', next: 'invite' } },
      /^fault refused: revoked → invite$/,
    ],
  ])('names %s', (_, facts, expected) => {
    expect(format(diagnoseMachine({ ...healthy, ...facts }))).toMatch(expected);
  });
});

describe('the diagnosis of a missing service', () => {
  const annotations: Outage[] = [{ code: 'outage', component: 'store', quote: 'no reply' }];
  const diagnose = (missing: ServiceName[], machine?: MachineFacts): string =>
    format(diagnoseCluster({ annotations, services: { node: parseNodeId('n1'), missing } }, machine));

  it('names the service instead of its consequence', () =>
    expect(diagnose(['results-store'])).toMatch(
      /^fault service: the service results-store .* → .*docker compose up[^\n]*$/,
    ));

  it('leads to the logs on the machine of the node', () =>
    expect(diagnose(['election'], healthy)).toMatch(/election of n1 .* → .*\/h\/log/));

  it('only warns of the telemetry service, which hides no other trouble', () =>
    expect(diagnose(['telemetry'])).toMatch(/^warning service: .*\nfault store: /));
});

describe('the diagnosis of a cluster', () => {
  const lack = (outages: Record<string, string>): ClusterFacts => ({
    annotations: Object.entries(outages).map(([component, quote]) => ({ code: 'outage', component, quote }) as Outage),
  });
  const survival = { survives: false, commitsWait: true, reasons: [], standbys: [] };

  it.each<[string, ClusterFacts, RegExp]>([
    ['nothing if only an executor has a problem', lack({ executor: 'no Python' }), /^$/],
    [
      'each address that does not reply',
      { unreachable: probes('refused', 'silent') },
      /^fault unreachable: .*m2 .*m3 .*switch on/,
    ],
    [
      'a tunnel that has ended',
      { unreachable: [{ name: 'https://127.0.0.1:8080', reach: 'refused' }, ...probes('silent')] },
      /→ start the program .* kubectl port-forward(?!.*das up)/,
    ],
    [
      'a node that hangs',
      { unreachable: probes('open') },
      /does not reply .*job-splitter\) → run `das status` on that machine/,
    ],
    ['the bus', lack({ bus: 'not connected' }), /^fault bus: .*on the first machine/],
    [
      'the database, and not the leader that needs it',
      lack({ store: 'timeout', leader: 'unknown' }),
      /^fault store: .*$/,
    ],
    ['a missing primary', { survival }, /^fault store: /],
    [
      'a missing standby',
      { ...lack({ store: 'timeout' }), survival: { ...survival, primary: 'm1' } },
      /^fault standby: .*5432 of m1$/,
    ],
    ['why no node leads', lack({ leader: '2 of 3 voters' }), /^fault leader: .*2 of 3 voters/],
  ])('names %s', (_, facts, expected) => {
    expect(format(diagnoseCluster(facts))).toMatch(expected);
  });

  it('names the primary that a server machine cannot use', () => {
    const machine = { ...healthy, ...server(true, true, 'open', 'open') };
    expect(diagnoseCluster({ survival }, machine)[0]?.next).toContain('port 5432 of m2');
  });

  it.each([lack({ store: 'timeout' }), { unreachable: probes('open') }])(
    'does not send the user of the first machine to that machine (%#)',
    (facts) => {
      expect(diagnoseCluster(facts, healthy)[0]?.next).toContain('/h/log');
    },
  );
});
