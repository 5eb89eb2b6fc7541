import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { secureHome } from '@das/cluster-home';
import { listProgramFolders } from '@das/platform/basics';
import type { ServerMachine } from '@das/replication';
import {
  type NatsServerOptions,
  type WatchedServer,
  AnnouncedServers,
  findStablePort,
  isPortFree,
  prepareNatsAccess,
  startNatsServer,
  watchServer,
} from '@das/embedded-servers';
import { isLoopbackCluster, isMqttUrl, loopback, needsAuthority } from '../cluster-options.js';
import type { JoinedNode } from '../joined/joined-node.js';
import { Resource } from '../lifecycle.js';
import { chooseNatsPort } from './kept-ports.js';
import type { Broker, MachineContext, OwnBroker } from './machine.js';
import { TokenAuthProxy } from './token-auth-proxy.js';

/** Returns the authority of the home. The first call creates it. */
export const loadAuthority = ({ home, options, watch }: MachineContext) =>
  secureHome(home, options.env, watch.clock.now());

/** Returns the NATS server that this machine runs. On a server machine, it has routes to the other two. */
export function createOwnBroker(context: MachineContext, getMachine?: () => ServerMachine | undefined): Broker {
  const open = (signal: AbortSignal) => startOwnBroker(context, getMachine?.()?.natsOptions, signal);
  const nats = new Resource(open, ({ front, server }) => (front?.close(), server.stop()));
  return {
    // The change also reaches the reaper, which stops the server if the supervisor is killed while it starts another one.
    start: (signal) => nats.start(signal).then(context.watch.onChange),
    stop: () => nats.stop(),
    get url() {
      return context.options.natsUrl ?? getMachine?.()?.natsUrl ?? nats.value?.server.url ?? '';
    },
    get own() {
      return nats.value;
    },
  };
}

/** Returns a broker that runs elsewhere. The home remembers the servers that it announces. */
export function createOtherBroker(context: MachineContext, natsUrl: string, joined?: JoinedNode): Broker {
  const { options, home, watch } = context;
  const open = async (): Promise<AnnouncedServers | undefined> => {
    if (needsAuthority(options)) await loadAuthority(context);
    if (options.via || isMqttUrl(natsUrl)) return undefined;
    const servers = new AnnouncedServers({ home, natsUrl, note: watch.note });
    await servers.load();
    return servers;
  };
  const announced = new Resource(open, (servers) => servers?.flush());
  return {
    start: (signal) => announced.start(signal),
    stop: () => announced.stop(),
    get url() {
      const url = joined?.brokerUrl ?? natsUrl;
      return joined?.verifiesBroker ? (announced.value?.putFirst(url) ?? url) : url;
    },
    get fallbackUrl() {
      return announced.value?.fallbackUrl;
    },
    recordServers(addresses) {
      announced.value?.record(addresses);
      joined?.learnServers(announced.value?.addresses ?? []);
    },
  };
}

/**
 * Starts the NATS server of a cluster. In a loopback cluster, the port that the user knows belongs to the front for the token.
 * `ofServer` has the options of a server machine. @throws StartError; no port is open then.
 */
async function startOwnBroker(
  context: MachineContext,
  ofServer: Partial<NatsServerOptions> | undefined,
  signal: AbortSignal,
): Promise<OwnBroker> {
  const { options, home, watch, address } = context;
  const token = context.getToken();
  const record = context.getRecord();
  const authority = await loadAuthority(context);
  signal.throwIfAborted();
  const getHost = (): string => address.bind ?? loopback;
  const host = getHost();
  const isLoopback = isLoopbackCluster(options);
  const { clock } = watch;
  const dir = join(home, 'nats');
  await mkdir(dir, { recursive: true, mode: 0o711 });
  const renderAccess = async (): Promise<string> =>
    `${await prepareNatsAccess(authority, dir, clock.now())}\nallow_non_tls: ${isLoopback}`;
  const common = { dir, host, getHost, renderAccess, further: listProgramFolders(options.env) };
  const start = async (own: Partial<NatsServerOptions>): Promise<WatchedServer> =>
    watchServer(home, 'nats', await startNatsServer({ ...common, ...own }), watch);
  const port = ofServer ? undefined : await chooseNatsPort({ ...options, bind: address.bind }, record);
  if (!isLoopback) {
    const server = await start(ofServer ?? { port });
    return { server, ports: { natsPort: server.port } };
  }
  const last = record.brokerPort;
  const server = await start({ port: last && last !== port && (await isPortFree(last, host)) ? last : undefined });
  const front = new TokenAuthProxy({ host, brokerPort: server.port, token, authority, clock });
  await front.listen(port ?? (await findStablePort(host))).catch(async (thrown: unknown) => {
    await server.stop();
    throw thrown;
  });
  return { server, front, ports: { natsPort: front.port, brokerPort: server.port } };
}
