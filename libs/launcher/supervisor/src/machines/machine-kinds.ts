import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServerRecord } from '@das/contracts';
import type { JoinedCluster } from '@das/cluster-home';
import { unlessAborted, waitsWithoutLimit } from '@das/platform/basics';
import {
  type WatchedServer,
  createPostgresSearch,
  openSocketFolder,
  startPostgres,
  watchServer,
} from '@das/embedded-servers';
import type { ClusterOptions } from '../cluster-options.js';
import { JoinedNode } from '../joined/joined-node.js';
import { type Component, BackgroundStart, Resource } from '../lifecycle.js';
import { createOtherBroker, createOwnBroker, loadAuthority } from './brokers.js';
import type { Database, Machine, MachineContext } from './machine.js';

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
    const [{ ServerMachine }] = await Promise.all([import('@das/replication'), loadAuthority(context)]);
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

/** The Postgres of a home. */
class OwnPostgres implements Component, Database {
  url: string | undefined;
  readonly #hasUrl = Promise.withResolvers<void>();
  /** Resolves when {@link url} is known, which is before the slow steps of the start. */
  readonly hasUrl = this.#hasUrl.promise;
  readonly #postgres = new Resource(
    (signal) => this.#open(signal),
    (server) => server.stop(),
  );

  constructor(private readonly context: MachineContext) {}

  get servers(): Database['servers'] {
    return { postgres: this.#postgres.value };
  }

  /** Resolves when the server accepts connections. @throws StartError. */
  async start(signal: AbortSignal): Promise<void> {
    await this.#postgres.start(signal);
    this.context.watch.onChange();
  }

  stop(): Promise<void> {
    return this.#postgres.stop();
  }

  async #open(signal: AbortSignal): Promise<WatchedServer> {
    const { home, options, watch } = this.context;
    const dir = join(home, 'postgres');
    await mkdir(dir, { recursive: true, mode: 0o711 });
    // The services never create the folder for objects, because a missing folder can also mean that a file system is not mounted.
    await mkdir(join(home, 'objects'), { recursive: true, mode: 0o700 });
    const socketFolder = await openSocketFolder(dir);
    const onUrl = (url: string): void => ((this.url = url), this.#hasUrl.resolve());
    const server = await startPostgres({ dir, socketFolder, ...createPostgresSearch(options.env), onUrl }, signal);
    return watchServer(home, 'postgres', server, watch);
  }
}
