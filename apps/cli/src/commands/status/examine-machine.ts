import { join } from 'node:path';
import type { ServerRecord } from '@das/contracts';
import {
  type ClusterState,
  findSupervisor,
  isAlive,
  readHomeRecord,
  readState,
  resolveHome,
  resolveHomes,
  serverKinds,
  serverNames,
} from '@das/cluster-home';
import { formatAddress } from '@das/kernel';
import { AnnouncedServers, readServerRecord } from '@das/embedded-servers';
import { checkDiskSpace } from '@das/supervisor';
import type { Context } from '../../context.js';
import type { LocalNode, MachineFacts, Probe } from '../../core/status/facts.js';
import { formatHomeCommand } from '../../output/cluster/command-lines.js';
import { probe } from './probe.js';

/**
 * Collects what the supervisor of this machine has recorded, and tries to reach the machines that it needs. Takes at most some seconds.
 * Returns undefined if the home has never run a node that can be started again.
 * @throws HomeAccessError; HomeInUseError if the cluster of the home runs elsewhere.
 */
export async function examineMachine(context: Context): Promise<MachineFacts | undefined> {
  const { options, io } = context;
  const homes = resolveHomes(options, io);
  const used = resolveHome(options, io);
  const state = (await findSupervisor(used)) && (await readState(used));
  const [servers, { joined, join: start }] = await Promise.all([
    readServerRecord(homes.up),
    readHomeRecord(homes.join),
  ]);
  const isOwnCluster =
    servers !== undefined || (state !== undefined && (used !== homes.join || state.postgres !== undefined));
  const member = isOwnCluster ? undefined : joined;
  const home = member ? homes.join : homes.up;
  const { up, refusal } = await readHomeRecord(home);
  if ((state ?? servers ?? member ?? up) === undefined) return undefined;
  const [brokers, serverFacts] = await Promise.all([
    member && start && start.options.via === undefined ? probeBrokers(home, member.brokerUrl) : [],
    servers && state ? examineServers(home, servers) : undefined,
  ]);
  return {
    home,
    das: formatHomeCommand(context, homes.up),
    role: servers ? 'server' : member ? (member.role === 'worker' ? 'worker' : 'control') : 'first',
    phase: state?.state ?? 'stopped',
    refusal,
    isDiskFull: (await checkDiskSpace(home)) !== undefined,
    nodes: await Promise.all(state?.nodes.map((node) => examineNode(home, node)) ?? []),
    downServers: state ? await listDownServers(state) : [],
    brokers,
    servers: serverFacts,
  };
}

/** The processes are checked too, because a full disk keeps the state file from changing. */
const isRunning = async ({ process }: Pick<ClusterState['nodes'][number], 'process'>): Promise<boolean> =>
  process !== undefined && isAlive(process);

async function examineNode(home: string, node: ClusterState['nodes'][number]): Promise<LocalNode> {
  const { name, state, fault, report } = node;
  return {
    name,
    isReady: state === 'ready' && (await isRunning(node)),
    fault,
    report,
    logFile: join(home, 'log', `${name}.log`),
  };
}

async function listDownServers(state: ClusterState): Promise<MachineFacts['downServers']> {
  const checks = serverNames.map(async (key) => {
    const server = state[key];
    const name = serverKinds[key].title;
    return server?.logFile === undefined || (await isRunning(server)) ? [] : [{ name, logFile: server.logFile }];
  });
  return (await Promise.all(checks)).flat();
}

async function probeBrokers(home: string, natsUrl: string): Promise<Probe[]> {
  const announced = new AnnouncedServers({ home, natsUrl, note: () => undefined });
  await announced.load();
  const urls = [natsUrl, announced.fallbackUrl].flatMap((list) => list?.split(',') ?? []);
  return Promise.all(urls.map(async (url) => ({ name: url.replace(/^.*[/@]/, ''), reach: await probe(url) })));
}

/** NATS shows whether a machine runs, because it starts first and needs no majority. */
async function examineServers(home: string, record: ServerRecord): Promise<MachineFacts['servers']> {
  const probes = record.members
    .filter(({ address }) => address !== record.address)
    .map(async ({ name, address }) => ({
      name: `${name} (${address})`,
      reach: await probe(`tls://${formatAddress(address, record.natsPort)}`),
    }));
  const [others, found] = await Promise.all([
    Promise.all(probes),
    (await import('@das/replication/check')).checkServers(home, record),
  ]);
  return { others, ...found };
}
