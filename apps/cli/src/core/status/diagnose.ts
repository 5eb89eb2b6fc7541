import {
  type MissingServices,
  type Outage,
  describeMissingService,
  formatList,
  limits,
  listOutages,
} from '@das/contracts';
import { formatCount } from '@das/kernel';
import { isLoopbackUrl, restoreTunnel } from '../cli-errors.js';
import type { ClusterFacts, LocalNode, MachineFacts, Probe, Diagnosis } from './facts.js';

/* Turns the facts of an outage into causes and next steps. A cause hides its consequences, so that the first step is the right one. */

const createFault = (code: Diagnosis['code'], cause: string, next: string): Diagnosis => ({
  level: 'fault',
  code,
  cause,
  next,
});
const toWarning = (trouble: Diagnosis): Diagnosis => ({ ...trouble, level: 'warning' });
const listAbsent = (probes: readonly Probe[]): Probe[] => probes.filter(({ reach }) => reach !== 'open');

const symptoms = {
  open: 'accepts connections, but does not reply',
  refused: 'runs no DAS at this port',
  silent: 'is off or cut off',
  unknown: 'has no known address',
};
const describe = (probes: readonly Probe[]): string =>
  formatList(probes.map(({ name, reach }) => `${name} ${symptoms[reach]}`));
const serversStep = 'run `das status` on the first machine or on a server machine, and follow its step';

/** Returns the step that brings back one of these machines. */
function suggestReturn(absent: readonly Probe[]): string {
  const which = absent.length === 1 ? 'that machine' : 'one of these machines';
  if (absent.some(({ reach }) => reach === 'open')) return `run \`das status\` on ${which}, and follow its step`;
  const start = 'run `das up --detach` there; if DAS already runs there, `das status` there shows the cause';
  if (absent.every(({ reach }) => reach === 'refused')) return `log in to ${which}, and ${start}`;
  return `switch on ${which} or repair the network, and ${start}`;
}

/** Returns the troubles that this machine sees by itself, the most basic one first. */
export function diagnoseMachine(machine: MachineFacts): Diagnosis[] {
  const { home, phase, refusal } = machine;
  if (phase === 'stopped' && refusal) return [createFault('refused', refusal.cause, refusal.next)];
  const disk = machine.isDiskFull
    ? [
        createFault(
          'disk',
          `the disk of ${home} is full, so jobs are paused`,
          'free some space on it; the jobs then continue',
        ),
      ]
    : [];
  const causes = [...disk, ...diagnoseBrokers(machine)];
  if (phase === 'stopped' || phase === 'stopping') return [...causes, diagnoseStop(machine)];
  causes.push(...diagnoseOwnServers(machine), ...diagnoseServerMachines(machine));
  return causes.some(({ level }) => level === 'fault') ? causes : [...causes, ...diagnoseNodes(machine)];
}

function diagnoseStop({ das, role, phase }: MachineFacts): Diagnosis {
  const start = `run \`${das} ${role === 'first' || role === 'server' ? 'up' : 'join'} --detach\``;
  if (phase === 'stopping')
    return createFault('stopped', 'DAS is stopping on this machine', `when it has stopped, ${start}`);
  return createFault(
    'stopped',
    role === 'first' ? 'no cluster runs on this machine' : 'the node of this machine is stopped',
    start,
  );
}

function diagnoseBrokers({ brokers }: MachineFacts): Diagnosis[] {
  const absent = listAbsent(brokers);
  if (absent.length > 0 && absent.length === brokers.length) {
    const next = `${suggestReturn(absent)}. If the cluster has a new address, run \`das join NEW_URL --detach\` here`;
    return [createFault('unreachable', `this machine does not reach the cluster: ${describe(absent)}`, next)];
  }
  // The brokers may belong to the user, and not to server machines. So the loss of their majority is not certain to stop the jobs.
  if (brokers.length !== limits.serverMachines || absent.length < 2) return [];
  return [
    toWarning(
      createFault(
        'majority',
        `most servers of the cluster are unavailable: ${describe(absent)}`,
        suggestReturn(absent),
      ),
    ),
  ];
}

const diagnoseOwnServers = ({ downServers }: MachineFacts): Diagnosis[] =>
  downServers.map(({ name, logFile }) =>
    createFault(
      'server',
      `${name} has stopped on this machine, and is being restarted`,
      `wait 30 s; if this lasts, remove the cause that ${logFile} shows`,
    ),
  );

function diagnoseServerMachines({ servers, home }: MachineFacts): Diagnosis[] {
  if (servers === undefined) return [];
  if (servers.hasMajority && servers.primary !== undefined)
    return diagnoseVacancies(limits.serverMachines - 1 - servers.others.length);
  const absent = listAbsent(servers.others);
  const wait = (log: string): string => `wait 30 s; if this lasts, remove the cause that ${home}/log/${log}.log shows`;
  if (!servers.hasMajority && absent.length > 0)
    return [
      createFault(
        'majority',
        `this machine waits for a majority of the server machines: ${describe(absent)}`,
        suggestReturn(absent),
      ),
    ];
  if (!servers.hasMajority)
    return [createFault('majority', 'the server machines run, but have not formed a majority', wait('etcd'))];
  if (absent.length === 0)
    return [createFault('primary', 'no server machine has the primary database yet', wait('patroni'))];
  const cause = `no server machine has the primary database, and ${describe(absent)}; unless a standby takes over within 30 s, only that machine has the last commits`;
  const lost = 'If its disk is lost, see "Replace a machine" in docs/guides/cluster/replication.md';
  return [createFault('primary', cause, `${suggestReturn(absent)}. ${lost}`)];
}

function diagnoseVacancies(missing: number): Diagnosis[] {
  const cause = `this machine waits for ${formatCount(missing, 'more server machine')} to join`;
  const next = 'run `das node invite --role server`, and the printed line on a further machine';
  return missing > 0 ? [{ level: 'warning', code: 'majority', cause, next }] : [];
}

function diagnoseNodes({ nodes, das }: MachineFacts): Diagnosis[] {
  if (nodes.length === 0)
    return [createFault('starting', 'DAS is starting on this machine', `wait 30 s, and repeat \`${das} status\``)];
  const troubles = nodes.flatMap((node) => diagnoseNode(node) ?? []);
  return troubles.length < nodes.length ? troubles.map(toWarning) : troubles;
}

function diagnoseNode({ name, isReady, fault, report, logFile }: LocalNode): Diagnosis | undefined {
  const wait = `wait 30 s; if this lasts, remove the cause that ${logFile} shows`;
  if (!isReady && fault !== undefined)
    return createFault(
      'node',
      `${name} cannot start: ${fault}`,
      `remove this cause; the node then starts by itself (log: ${logFile})`,
    );
  if (!isReady) return createFault('starting', `${name} is starting`, wait);
  if (report?.isConnected === false) return createFault('bus', `${name} has lost its connection to the cluster`, wait);
  return undefined;
}

/** Patroni may report a primary whose database this machine cannot use. */
function suggestPrimary(machine: MachineFacts | undefined): string | undefined {
  const primary = machine?.servers?.primary;
  if (primary === undefined || machine?.nodes[0]?.name === primary) return undefined;
  return `let this machine reach the port 5432 of ${primary}, which has the primary; if it does, run \`das status\` there`;
}

const restartStep = 'in Compose, run `docker compose up --wait`; in Kubernetes, `kubectl get pods` shows the cause';
const getLogsStep = ({ home }: MachineFacts): string =>
  `wait 30 s; if this lasts, remove the cause that the logs in ${home}/log show`;

function diagnoseUnreachable(probes: readonly Probe[], machine: MachineFacts | undefined): Diagnosis {
  const cause = `no node replies: ${describe(probes)} (the API belongs to the service job-splitter)`;
  if (machine) return createFault('unreachable', cause, getLogsStep(machine));
  const step = probes.some(({ name }) => isLoopbackUrl(name)) ? restoreTunnel : suggestReturn(probes);
  return createFault('unreachable', cause, `${step}. If the cluster has a new address, run \`das login NEW_URL\` here`);
}

/** Jobs run without the telemetry service, so it is only a warning. */
function diagnoseServices({ node, missing }: MissingServices, machine: MachineFacts | undefined): Diagnosis[] {
  const next = machine
    ? `if DAS_NODE_SERVICES omits it, start its replacement; otherwise ${getLogsStep(machine)}`
    : `start it again: ${restartStep}; otherwise run \`das status\` on its machine`;
  return missing.map((service) => {
    const trouble = createFault('service', describeMissingService(service, node), next);
    return service === 'telemetry' ? toWarning(trouble) : trouble;
  });
}

/** Returns the troubles that the API reveals. `machine` is given if this machine serves the API. */
export function diagnoseCluster(facts: ClusterFacts, machine?: MachineFacts): Diagnosis[] {
  if (facts.unreachable) return [diagnoseUnreachable(facts.unreachable, machine)];
  const missing = facts.services ? diagnoseServices(facts.services, machine) : [];
  return missing.some(({ level }) => level === 'fault') ? missing : [...missing, ...diagnoseReadiness(facts, machine)];
}

function diagnoseReadiness(facts: ClusterFacts, machine: MachineFacts | undefined): Diagnosis[] {
  const { survival } = facts;
  const hasServers = machine?.role === 'first' || machine?.role === 'server';
  const next = hasServers ? getLogsStep(machine) : `${serversStep}${machine ? '' : `; ${restartStep}`}`;
  const find = (wanted: Outage['component']): string | undefined =>
    listOutages(facts).find(({ component }) => component === wanted)?.quote;
  if (find('bus') !== undefined)
    return [createFault('bus', 'the node has no connection to the message bus (NATS or MQTT)', next)];
  if (survival?.commitsWait && survival.primary !== undefined) {
    const step = `run \`das up --detach\` on the other server machines; if DAS already runs there, let them reach the port 5432 of ${survival.primary}`;
    return [createFault('standby', 'no standby confirms the commits, so jobs wait', step)];
  }
  const store = find('store');
  const leader = find('leader');
  if (store !== undefined || survival?.commitsWait)
    return [
      createFault('store', 'the database does not reply, so jobs wait for Postgres', suggestPrimary(machine) ?? next),
    ];
  if (leader === undefined) return [];
  return [
    createFault(
      'leader',
      `no node leads, so jobs wait (${leader})`,
      'wait 15 s; if this lasts, start the nodes that `das nodes` shows as absent',
    ),
  ];
}
