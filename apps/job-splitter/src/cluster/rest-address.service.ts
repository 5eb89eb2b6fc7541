import type { Server } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type BeforeApplicationShutdown, Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type Clock, formatAddress, toLocalHost } from '@das/kernel';
import {
  type ServiceContext,
  CLOCK,
  CommonSettings,
  CredentialFile,
  ENVIRONMENT,
  type Env,
  LOGGER,
  type Logger,
  DESCRIBE_NODE,
  StartError,
  hasRestTls,
} from '@das/platform';
import { ApiSettings } from '../shared/config.js';
import { readOwnIdentity } from './tls-files.js';
import { TlsTerminator } from './tls-terminator.js';

/** Gives this API its TLS, and publishes its address to the cluster. */
@Injectable()
export class RestAddressService implements OnApplicationBootstrap, BeforeApplicationShutdown {
  /** The base URL that this API has announced. */
  url: string | undefined;
  #front: TlsTerminator | undefined;
  #onLoopback: ReturnType<typeof createServer> | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(ENVIRONMENT) private readonly env: Env,
    private readonly credential: CredentialFile,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(DESCRIBE_NODE) private readonly describe: ServiceContext['describe'],
    private readonly settings: ApiSettings,
    private readonly common: CommonSettings,
    private readonly adapter: HttpAdapterHost,
  ) {}

  onApplicationBootstrap(): void {
    const server = this.getServer();
    if (hasRestTls(this.env) || this.#isLoopback) this.#front = this.startTls(server);
    server.once('listening', () => {
      if (this.#front) this.#listenOnLoopback(server);
      this.announce(server.address());
    });
  }

  /**
   * Closes all connections, because event streams and waiting clients would keep the server open. These clients continue on another node.
   */
  beforeApplicationShutdown(): void {
    this.getServer().close();
    this.#onLoopback?.close();
    this.getServer().closeAllConnections();
    this.#front?.closeConnections();
  }

  /** @throws ConfigError if the user's certificate is not usable; StartError if the node has no certificate. */
  private startTls(server: Server): TlsTerminator {
    if (this.credential.current?.tls === undefined)
      throw new StartError('the credential of this node has no certificate, so it cannot serve the API', {
        hint: 'join with an invitation from `das node invite --role control`',
      });
    const front = new TlsTerminator(
      server,
      this.clock,
      readOwnIdentity(this.settings, this.clock.now()),
      this.#isLoopback,
    );
    const renew = (): void => {
      const { current } = this.credential;
      if (current?.tls !== undefined) front.renew({ cert: current.tls.certificate, key: current.tls.key }, current.ca);
    };
    renew();
    server.once('close', this.credential.onChange(renew));
    return front;
  }

  /** Clients on this machine prefer loopback, because the machine can lose its address. They use that address if this port is taken. */
  #listenOnLoopback(server: Server): void {
    const { address, port } = server.address() as AddressInfo;
    if (/^(127\.|::1$)/.test(toLocalHost(address))) return;
    const options = { allowHalfOpen: true, noDelay: true };
    this.#onLoopback = createServer(options, (socket) => server.emit('connection', socket))
      .on('error', (err) => this.log.warn({ err }, `the API cannot also listen on 127.0.0.1:${port}`))
      .listen(port, '127.0.0.1');
  }

  get #isLoopback(): boolean {
    return this.common.DAS_LOOPBACK === 'true';
  }

  private getServer(): Server {
    return this.adapter.httpAdapter.getHttpServer() as Server;
  }

  private announce(address: string | AddressInfo | null): void {
    if (address === null || typeof address === 'string') return;
    const scheme = hasRestTls(this.env) ? 'https' : 'http';
    const rest = this.settings.DAS_REST_URL ?? `${scheme}://${toHostAndPort(address, findOutwardAddress(address))}`;
    this.log.info({ rest }, `the API listens on ${rest}`);
    this.describe({ restUrl: (this.url = rest) });
  }
}

/** Returns the address for other nodes. They cannot connect to a wildcard address, so it is replaced by an address of this machine. */
function toHostAndPort({ address, port }: AddressInfo, outward: string | undefined): string {
  const local = toLocalHost(address);
  return formatAddress(local === address ? address : (outward ?? local), port);
}

/** Returns an address of this machine that other nodes can reach: an IPv4 address, or an IPv6 address if there is no other. */
function findOutwardAddress(listening: AddressInfo): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const external = all.filter(({ internal }) => !internal);
  const v4 = external.find(({ family }) => family === 'IPv4');
  // Skip link-local addresses, because other machines cannot use them. Only link-local addresses have a scope ID.
  const v6 = external.find((one) => listening.family === 'IPv6' && one.family === 'IPv6' && one.scopeid === 0);
  return (v4 ?? v6)?.address;
}
