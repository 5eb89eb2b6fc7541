import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Authority } from '@das/authority';
import { listProgramFolders } from '@das/platform/basics';
import { type ClusterOptions, isLoopbackCluster, loopback } from '../cluster-options.js';
import type { AddressFollower } from '../follow-address.js';
import type { HomeRecord } from '../home/home-record.js';
import { chooseNatsPort } from './kept-ports.js';
import { type WatchOptions, WatchedServer } from '../server-watch.js';
import { prepareNatsAccess } from '../nats/access.js';
import { type NatsServerOptions, startNatsServer } from '../nats/nats.js';
import { findStablePort, isPortFree } from '../nats/probe.js';
import { TokenFront } from './token-front.js';

interface Parts {
  readonly home: string;
  readonly token: string;
  readonly authority: Authority;
  readonly watch: WatchOptions;
  readonly address: Pick<AddressFollower, 'bind'>;
}

/** The NATS server that a cluster has started. */
export interface OwnBroker {
  readonly server: WatchedServer;
  /** Only a loopback cluster has one. */
  readonly front?: TokenFront;
  /** The ports that the next start should use. */
  readonly ports: Pick<HomeRecord, 'natsPort' | 'brokerPort'>;
}

/**
 * Starts the NATS server of a cluster. In a loopback cluster, the port that the user knows belongs to the front for the token.
 * `ofServer` has the options of a server machine. @throws StartError; no port is open then.
 */
export async function startOwnBroker(
  options: ClusterOptions,
  record: HomeRecord,
  { home, token, authority, watch, address }: Parts,
  ofServer?: Partial<NatsServerOptions>,
): Promise<OwnBroker> {
  const getHost = (): string => address.bind ?? loopback;
  const [host, isLoopback, { clock }] = [getHost(), isLoopbackCluster(options), watch];
  const dir = join(home, 'nats');
  await mkdir(dir, { recursive: true, mode: 0o711 });
  const renderAccess = async (): Promise<string> =>
    `${await prepareNatsAccess(authority, dir, clock.now())}\nallow_non_tls: ${isLoopback}`;
  const start = async (own: Partial<NatsServerOptions>): Promise<WatchedServer> =>
    new WatchedServer(
      'NATS',
      await startNatsServer({ dir, host, getHost, renderAccess, further: listProgramFolders(options.env), ...own }),
      watch,
      join(dir, 'nats.log'),
    );
  const port = ofServer ? undefined : await chooseNatsPort({ ...options, bind: address.bind }, record);
  if (!isLoopback) {
    const server = await start(ofServer ?? { port });
    return { server, ports: { natsPort: server.port } };
  }
  const last = record.brokerPort;
  const server = await start({ port: last && last !== port && (await isPortFree(last, host)) ? last : undefined });
  const front = new TokenFront({ host, brokerPort: server.port, token, authority, clock });
  await front.listen(port ?? (await findStablePort(host))).catch(async (thrown: unknown) => {
    await server.stop();
    throw thrown;
  });
  return { server, front, ports: { natsPort: front.port, brokerPort: server.port } };
}
