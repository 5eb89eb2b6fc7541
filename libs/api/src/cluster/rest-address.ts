import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type BeforeApplicationShutdown, Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { formatAddress, toLocalHost } from '@das/kernel';
import { type ServiceContext, LOGGER, type Logger, DESCRIBE_NODE } from '@das/platform';
import { ApiSettings } from '../shared/config.js';

/** Publishes the address of this API to the cluster. */
@Injectable()
export class RestAddress implements OnApplicationBootstrap, BeforeApplicationShutdown {
  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(DESCRIBE_NODE) private readonly describe: ServiceContext['describe'],
    private readonly settings: ApiSettings,
    private readonly adapter: HttpAdapterHost,
  ) {}

  onApplicationBootstrap(): void {
    const server = this.getServer();
    server.once('listening', () => this.announce(server.address()));
  }

  /**
   * Closes all connections, because event streams and waiting clients would keep the server open. These clients continue on another node.
   */
  beforeApplicationShutdown(): void {
    this.getServer().close();
    this.getServer().closeAllConnections();
  }

  private getServer(): Server {
    return this.adapter.httpAdapter.getHttpServer() as Server;
  }

  private announce(address: string | AddressInfo | null): void {
    if (address === null || typeof address === 'string') return;
    const rest = this.settings.DAS_REST_URL ?? toBaseUrl(address, findOutwardAddress(address));
    this.log.info({ rest }, `the API listens on ${rest}`);
    this.describe({ restUrl: rest });
  }
}

/** Returns the URL for other nodes. They cannot connect to a wildcard address, so it is replaced by an address of this machine. */
function toBaseUrl({ address, port }: AddressInfo, outward: string | undefined): string {
  const local = toLocalHost(address);
  return `http://${formatAddress(local === address ? address : (outward ?? local), port)}`;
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
