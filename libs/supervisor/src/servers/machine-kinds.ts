import type { ServerRecord } from '@das/contracts';
import { unlessAborted, waitsWithoutLimit } from '@das/platform/basics';
import type { ClusterOptions } from '../cluster-options.js';
import { BackgroundStart, Resource } from '../lifecycle.js';
import type { JoinedCluster } from '../home/home-record.js';
import { JoinedNode } from '../joined/joined-node.js';
import { createOtherBroker, createOwnBroker, loadAuthority } from './brokers.js';
import type { Database, Machine, MachineContext } from './machine.js';
import { OwnPostgres } from './own-postgres.js';

/** Returns the kind of machine that the options describe. Nothing runs yet. */
export function createMachine(context: MachineContext): Machine {
  const { servers, joined } = context.options;
  if (servers !== undefined) return createServerMachine(context, servers);
  return joined === undefined ? createPrivateMachine(context) : createJoinedMachine(context, joined);
}

const toGivenDatabase = ({ databaseUrl }: ClusterOptions): Database => ({
  url: databaseUrl === 'none' ? undefined : databaseUrl,
});

/** `das up`: the machine runs each server that the user has not named. */
function createPrivateMachine(context: MachineContext): Machine {
  const { natsUrl, databaseUrl } = context.options;
  const broker = natsUrl === undefined ? createOwnBroker(context) : createOtherBroker(context, natsUrl);
  if (databaseUrl !== undefined) return { components: [broker], broker, database: toGivenDatabase(context.options) };
  const database = new OwnPostgres(context);
  // The broker creates its keys while initdb runs.
  const background = new BackgroundStart(database);
  const waitForUrl = () => Promise.race([database.hasUrl, background.started]);
  return {
    components: [background, broker, { start: waitForUrl }],
    broker,
    database,
    get databaseStart() {
      return background.started;
    },
  };
}

/** `das join`: the machine runs no server. In a container, only its orchestrator gives up. */
function createJoinedMachine(context: MachineContext, cluster: JoinedCluster): Machine {
  const { options, home, watch } = context;
  const joined = new JoinedNode(cluster, { ...options, home, clock: watch.clock });
  const broker = createOtherBroker(context, options.natsUrl ?? cluster.brokerUrl, joined);
  return {
    components: [broker],
    broker,
    database: toGivenDatabase(options),
    joined,
    waitsForNodes: waitsWithoutLimit(options.env),
    get nodeEnv() {
      return joined.nodeEnv;
    },
  };
}

/** One of three machines with NATS, etcd and Patroni. The other two may need it for their majority, also while its nodes cannot start. */
function createServerMachine(context: MachineContext, record: ServerRecord): Machine {
  const { options, home, watch, onWaiting } = context;
  const prepare = async () => {
    const [{ ServerMachine }] = await Promise.all([import('../replication/server-machine.js'), loadAuthority(context)]);
    return ServerMachine.prepare(record, { ...watch, home, env: options.env, onWaiting });
  };
  const servers = new Resource(prepare, (machine) => machine.stop());
  const broker = createOwnBroker(context, () => servers.value);
  const waitForPrimary = async (signal: AbortSignal): Promise<void> => {
    const machine = servers.value!;
    machine.start();
    const refused = machine.refusal.then((error) => Promise.reject(error));
    await unlessAborted(signal, Promise.race([machine.primary, refused]), () => signal.reason as Error);
  };
  return {
    components: [servers, broker, { start: waitForPrimary }],
    broker,
    database: {
      get url() {
        return options.databaseUrl ?? servers.value?.databaseUrl;
      },
      get servers() {
        return servers.value?.processes.running;
      },
    },
    get nodeEnv() {
      return servers.value?.nodeEnv;
    },
    get waitsForNodes() {
      return servers.value?.isAlone === false;
    },
    get refusal() {
      return servers.value?.refusal;
    },
  };
}
